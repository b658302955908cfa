using System.Globalization;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>The folder with the node's key and database.</summary>
internal sealed class StateTroubles(StateFolder state, NodeStore store) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) => Task.FromResult(
        StateFolderLook.At(state.FolderPath).Concat(store.Rescue is { } rescue ? [Of(rescue)] : []));

    private Trouble Of(StoreRescue rescue)
    {
        var from = rescue.CopyMs is { } copy
            ? $"its copy of {Time(copy)}"
            : "what could be read of it and what its folders hold";
        var doubted = store.Scrubs.CountDoubted();
        var reading = doubted == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" ({doubted} parts to go)");
        return new Trouble(
            TroubleKinds.DatabaseRescued, "",
            $"The database was damaged, and since {Time(rescue.AtMs)} this node goes on from {from}; it reads again " +
            $"what it holds before it vouches for it{reading}",
            "Look at the health of the disk (`sudo smartctl -a DEVICE`), and whether `weightswarm network show`, " +
            "`weightswarm donations` and `weightswarm limits` say what they should. The damaged file " +
            $"{rescue.Aside} is deleted later, and this ends then")
        {
            SinceMs = rescue.AtMs,
        };
    }

    private static string Time(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
        .ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
