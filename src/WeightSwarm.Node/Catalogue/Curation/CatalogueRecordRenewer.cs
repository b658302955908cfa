using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Periodically renews the network rules and catalogue entries signed by this node's keys. On the node of the network's
/// founder, also removes expired curators (keys allowed to add models). Runs only while
/// <see cref="SwarmCore.IsCaughtUp"/>.
/// </summary>
internal sealed partial class CatalogueRecordRenewer(
    NetworkMembershipService network, SigningKeySelector keys, CatalogueService catalogue,
    CuratorPermissionService curators, SwarmHandle swarm,
    Clock clock, ILogger<CatalogueRecordRenewer> log) : BackgroundLoop
{
    private sealed record CatalogueSnapshot(
        NetworkId Network, NodeId Self, Charter Charter, long UnixMs, bool IsCaughtUp)
    {
        public TimingProfile Timings => Charter.Policy.Timings;
    }

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (true)
        {
            var now = await swarm.QueryAsync(
                core => core?.Charter is { } charter
                    ? new CatalogueSnapshot(core.Network, core.Self, charter, core.Now.UnixMs, core.IsCaughtUp) : null,
                stopping);
            try
            {
                if (now is { IsCaughtUp: true }) await MaintainAsync(now, stopping);
            }
            catch (Exception e) when (e is CommandException or DaemonSetupException)
            {
                // The node has left its network, or the founder's key file cannot be read.
                LogFailed(e.Message);
            }
            await Task.Delay(
                TimeSpan.FromMilliseconds((now?.Timings ?? TimingProfile.Drill).PlanMs), clock.Time, stopping);
        }
    }

    private async Task MaintainAsync(CatalogueSnapshot now, CancellationToken stopping)
    {
        using var membership = await network.LockAsync(stopping);
        if (network.Network != now.Network) return;
        if (now.Charter.FindCurator(now.Self) is { } own && !own.IsExpiredAt(now.UnixMs))
            await RenewAsync(now.Self, () => keys.AsCurator(now.Network, own), now, stopping);
        if (!network.IsFounder) return;
        await RenewAsync(new NodeId(now.Network.Hash), keys.LoadFounder, now, stopping);
        // A key that stays in the network rules could backdate entries into its term forever.
        foreach (var curator in now.Charter.Curators.Where(c => c.IsExpiredAt(now.UnixMs - now.Timings.ClockSkewMs)))
        {
            using var founder = keys.LoadFounder();
            var result = await curators.RemoveAsync(founder, curator, sinceMs: 0, stopping);
            LogTermEnded(curator.Key, result.TakenOver);
        }
    }

    private async Task RenewAsync(
        NodeId author, Func<CatalogueSigningKey> loadKey, CatalogueSnapshot now, CancellationToken stopping)
    {
        var skewMs = now.Timings.ClockSkewMs;
        var (records, unixMs) = await swarm.QueryNetworkAsync(
            core => (ListIfAnyIsDue(core, author, skewMs), core.Now.UnixMs), stopping);
        var due = ExpiringCatalogueRecordSelector.SelectDue(records, unixMs, skewMs);
        if (due.Count == 0) return;
        using var key = loadKey();
        foreach (var record in due) await catalogue.RenewAsync(key, record, stopping);
        LogRenewed(due.Count);
    }

    // Listing sorts the records, and nearly always none is due.
    private static IReadOnlyList<Record> ListIfAnyIsDue(SwarmCore core, NodeId author, long skewMs) =>
        core.ListRecords(r => r.Author == author && ExpiringCatalogueRecordSelector.IsDue(r, core.Now.UnixMs, skewMs))
            is [] ? [] : core.ListRecords(author);

    [LoggerMessage(2810, LogLevel.Information, "Re-signed {Count} catalogue records")]
    private partial void LogRenewed(int count);

    [LoggerMessage(2811, LogLevel.Information,
        "The appointment of curator {Curator} has expired; the founder took over its {Count} catalogue entries")]
    private partial void LogTermEnded(NodeId curator, int count);

    [LoggerMessage(2812, LogLevel.Warning, "Catalogue maintenance failed and will be retried: {Problem}")]
    private partial void LogFailed(string problem);
}
