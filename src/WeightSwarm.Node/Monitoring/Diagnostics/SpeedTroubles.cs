using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Disks that are far slower than disks are.</summary>
internal sealed class SpeedTroubles(ReadSpeed speed) : ITroubleSource
{
    // The slowest disks that people use give twenty times as much.
    private const long SlowBytesPerSecond = 4_000_000;

    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<Trouble>>([.. speed.All.Where(s => s.BytesPerSecond < SlowBytesPerSecond)
            .Select(s => new Trouble(
                TroubleKinds.DiskSlow, s.Folder,
                $"The disk of {s.Folder} is slow: it gives {ByteSize.Format(s.BytesPerSecond)} in a second",
                "Look at its health (`sudo smartctl -a DEVICE`), its cable and its port; `weightswarm verify` " +
                "measures it again"))]);
}
