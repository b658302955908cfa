using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports abnormally slow disks.</summary>
internal sealed class SpeedTroubles(ReadSpeed speed) : ITroubleSource
{
    // The slowest disks in common use are twenty times faster.
    private const long SlowBytesPerSecond = 4_000_000;

    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<Trouble>>([.. speed.All.Where(s => s.BytesPerSecond < SlowBytesPerSecond)
            .Select(s => new Trouble(
                TroubleKinds.DiskSlow, s.Folder,
                $"The disk of {s.Folder} is slow: it reads {ByteSize.Format(s.BytesPerSecond)} per second",
                "Check its health (`sudo smartctl -a DEVICE`), cable and port; `weightswarm verify` measures the " +
                "speed again"))]);
}
