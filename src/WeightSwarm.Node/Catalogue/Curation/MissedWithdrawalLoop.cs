using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Withdraws a revision that a follow rule added only because this node had missed the withdrawal of its name. Another
/// curator's withdrawal does not count, because it could be backdated to remove any such model.
/// </summary>
internal sealed partial class MissedWithdrawalLoop(
    NetworkMembershipService network, CatalogueService catalogue, NodeStore store, SwarmHandle swarm, Clock clock,
    ILogger<MissedWithdrawalLoop> log) : PeriodicLoop(clock)
{
    private long _catalogueVersion = -1;

    protected override long IntervalMs => swarm.PollTimings.CataloguePollMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var version = swarm.CatalogueVersion;
        if (version == _catalogueVersion || swarm.Charter is null) return;
        using var membership = await network.LockAsync(stopping);
        var withdrawals = await swarm.QueryAsync(core => core?.ListWithdrawals() ?? [], stopping);
        var byName = withdrawals.Where(one => one.ByFounder || one.Author == network.Self)
            .ToLookup(one => one.Entry.Model, StringComparer.OrdinalIgnoreCase);
        foreach (var entry in (await swarm.ListEntriesAsync(stopping)).Where(entry => byName.Contains(entry.Model)))
        {
            var added = store.Values.AddedWhileBehind(entry.ModelId);
            if (added.Get() is not { } addedMs) continue;
            var wasMissed = byName[entry.Model]
                .Any(one => one.WithdrawnMs < addedMs && store.Values.WithdrawnHere(one.Entry.ModelId).Get() is null);
            if (!wasMissed || !await catalogue.IsAuthorAsync(entry.FirstCommit, stopping)) continue;
            await catalogue.WithdrawAsync(entry, stopping);
            added.Save(null);
            LogWithdrawn(entry.Model, entry.Revision);
        }
        _catalogueVersion = version;
    }

    [LoggerMessage(2815, LogLevel.Warning,
        "Withdrew {Model}@{Revision}, which a follow rule added before this node knew that the model was withdrawn")]
    private partial void LogWithdrawn(string model, string revision);
}
