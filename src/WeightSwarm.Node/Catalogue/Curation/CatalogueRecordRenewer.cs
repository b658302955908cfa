using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Renews the network rules, and those of this node's catalogue records that are dated in the future. On the founder's
/// node, also removes expired curators (keys allowed to add models). Removes the mark from this node's entries once
/// their models have arrived, so that a later loss is reported as one. Runs only while
/// <see cref="SwarmCore.IsCaughtUp"/>.
/// </summary>
internal sealed partial class CatalogueRecordRenewer(
    NetworkMembershipService network, CatalogueService catalogue, CuratorPermissionService curators, SwarmHandle swarm,
    RuleSigner rules, SigningKeySelector keys, Clock clock, ILogger<CatalogueRecordRenewer> log) : PeriodicLoop(clock)
{
    protected override long IntervalMs => swarm.PollTimings.CataloguePollMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (swarm.Charter is null) return;
        using var membership = await network.LockAsync(stopping);
        if (await swarm.GetSnapshotAsync(stopping) is not { IsCaughtUp: true, Charter: { } charter } snapshot) return;
        try
        {
            var nowMs = snapshot.Now.UnixMs;
            if (charter.FindCurator(snapshot.Self) is { } own && !own.IsExpiredAt(nowMs)) await RenewAsync(own);
            foreach (var entry in ListArrived(snapshot.View!, snapshot.Now))
                await catalogue.TryAmendAsync(entry, current => current with { IsArriving = false }, stopping);
            if (!network.IsFounder) return;
            rules.OnCaughtUp();
            await RenewAsync(curator: null);
            bool IsMember(NodeId id) => id == snapshot.Self || snapshot.Nodes.ContainsKey(id);
            // An older daemon signed the rules, or the key has moved to this node.
            if (charter.FounderNode is not { } node || !IsMember(node))
            {
                using var founder = keys.LoadFounder();
                await rules.BecomeFounderNodeAsync(founder, charter, stopping);
            }
            // A key that stays in the network rules could backdate entries into its term forever.
            var endedMs = nowMs - swarm.Timings.ClockSkewMs;
            foreach (var curator in rules.Preview(charter).Curators.Where(c => c.IsExpiredAt(endedMs)))
            {
                var result = await curators.RemoveAsync(curator, stopping);
                LogTermEnded(curator.Key, result.TakenOver);
            }
        }
        catch (Exception e) when (e is CommandException or DaemonSetupException)
        {
            // For example, the founder's key file cannot be read.
            LogFailed(e.Message);
        }

        async Task RenewAsync(Curator? curator)
        {
            if (await catalogue.RenewDueAsync(curator, stopping) is > 0 and var count) LogRenewed(count);
        }
    }

    /// <summary>Lists the entries that are still marked as arriving, although every slice has a counted copy.</summary>
    internal static IEnumerable<CatalogueEntry> ListArrived(SwarmView view, Instant now)
    {
        var marked = view.Models.RemoveAll(model => !model.Entry.IsArriving);
        return marked.IsEmpty ? [] : ModelHealthReport.FromView(view with { Models = marked }, now).Models
            .Where(health => health.Counted > 0).Select(health => health.Entry);
    }

    [LoggerMessage(2810, LogLevel.Information, "Re-signed {Count} catalogue records")]
    private partial void LogRenewed(int count);

    [LoggerMessage(2811, LogLevel.Information,
        "The appointment of curator {Curator} has expired; the founder took over its {Count} catalogue entries")]
    private partial void LogTermEnded(NodeId curator, int count);

    [LoggerMessage(2812, LogLevel.Warning, "Catalogue maintenance failed and will be retried: {Problem}")]
    private partial void LogFailed(string problem);
}
