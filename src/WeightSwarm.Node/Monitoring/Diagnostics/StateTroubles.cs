using System.Globalization;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports problems with the state folder, which holds the node's key and database.</summary>
internal sealed class StateTroubles(StateFolder state, NodeStore store) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) => Task.FromResult(
        StateFolderLook.At(state.FolderPath).Concat(store.Rescue is { } rescue ? [Of(rescue)] : []));

    private Trouble Of(StoreRescue rescue)
    {
        var from = rescue.CopyMs is { } copy
            ? $"its backup of {Time(copy)}"
            : "its readable remains and the contents of the node's folders";
        var doubted = store.Scrubs.CountDoubted();
        var reading = doubted == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" ({doubted} parts to go)");
        return new Trouble(
            TroubleKinds.DatabaseRescued, "",
            $"The database was damaged, and was recovered at {Time(rescue.AtMs)} from {from}; the node verifies its " +
            $"copies again before announcing them{reading}",
            $"Check the disk's health (`sudo smartctl -a DEVICE`), and that `weightswarm network show`, `weightswarm " +
            $"donations` and `weightswarm limits` show what you expect. This problem clears when the damaged file " +
            $"{rescue.Aside} is deleted, which happens automatically later")
        {
            SinceMs = rescue.AtMs,
        };
    }

    private static string Time(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
        .ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
