using WeightSwarm.Control.Server;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Summarises what the network preserves, so that a volunteer sees it before donating space.</summary>
public sealed class CatalogueSummaryHandler(SwarmHandle swarm, NetworkCommandHandler network, Clock clock)
    : IControlHandler
{
    private const int MaxNames = 3;

    // Without a peer, the wait is only long enough for a first lookup in the DHT.
    private static readonly TimeSpan _peerTimeout = TimeSpan.FromSeconds(5), _syncTimeout = TimeSpan.FromSeconds(20),
        _pollInterval = TimeSpan.FromMilliseconds(200);

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("SummariseCatalogue", SummariseAsync)];

    /// <summary>Waits up to 20 s for the catalogue to arrive, and summarises as much of it as has.</summary>
    /// <exception cref="CommandException">The node belongs to no network.</exception>
    public async Task<CatalogueSummary> SummariseAsync(CancellationToken cancellation)
    {
        var summary = new CatalogueSummary { Complete = await WaitForCatalogueAsync(cancellation) };
        summary.Network = (await network.ShowNetworkAsync(cancellation)).Network;
        if (await swarm.GetViewAsync(cancellation) is not { } view) return summary;

        var entries = view.Models.Select(model => model.Entry).ToList();
        summary.Models = (uint)entries.Count;
        summary.Bytes = entries.Aggregate(0UL, (sum, entry) => sum + (ulong)entry.Bytes);
        summary.Largest.Add(
            entries.OrderByDescending(entry => entry.Bytes).Select(entry => entry.Model).Distinct().Take(MaxNames));
        summary.Licences.Add(entries.CountBy(entry => entry.Licence)
            .OrderByDescending(count => count.Value).ThenBy(count => count.Key, StringComparer.Ordinal)
            .Select(count => new LicenceCount { Licence = count.Key, Models = (uint)count.Value }));
        summary.SpaceNeededBytes = (ulong)SpaceShortfallCalculator.Compute(view, clock.Now);
        return summary;
    }

    /// <summary>Returns whether this node has synchronised with another one before the timeout.</summary>
    private async Task<bool> WaitForCatalogueAsync(CancellationToken cancellation)
    {
        var started = clock.Time.GetTimestamp();
        while (true)
        {
            // The core's time does not advance while it is idle.
            swarm.Post(new CoreInput.Tick());
            var (isSynchronised, hasPeer) =
                await swarm.QueryNetworkAsync(core => (core.IsSynchronised, core.Peers.Any()), cancellation);
            if (isSynchronised) return true;
            if (clock.Time.GetElapsedTime(started) >= (hasPeer ? _syncTimeout : _peerTimeout)) return false;
            await Task.Delay(_pollInterval, clock.Time, cancellation);
        }
    }
}
