using System.Threading.RateLimiting;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Downloads;

/// <summary>Starts downloads from this network's nodes that leave the local replicas alone. Thread-safe.</summary>
public sealed class MemberFetchFactory(
    SwarmHandle swarm, TemporaryEngineFactory engines, OriginRegistry origins, ReplicaPeerConnector connector,
    Clock clock)
{
    // Each download has its own engine, and the descriptors for those belong to the process.
    private static readonly ConcurrencyLimiter _engineSlots = new(new ConcurrencyLimiterOptions
    {
        PermitLimit = FileDescriptorBudget.Current.Restores,
        QueueLimit = int.MaxValue,
    });

    /// <summary>Starts an engine once a slot is free. Disposing the result closes it in the background.</summary>
    /// <param name="content">The model, which may be only proposed.</param>
    /// <param name="settings">Overrides of libtorrent's settings for queues and buffers.</param>
    /// <param name="getWanted">Returns the slices that are wanted now. The download calls it every second.</param>
    /// <param name="usesOrigin">Whether the model's origin may be asked.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="TorrentEngineException">The engine cannot listen.</exception>
    public async Task<TorrentFetch> StartAsync(
        ModelContent content, IReadOnlyList<string> settings, Func<SliceSet> getWanted, bool usesOrigin,
        CancellationToken cancellation)
    {
        var model = content.Entry.ModelId;
        // A model under review is not announced, and the URL that its proposer chose is not contacted.
        var isCatalogued = (await swarm.GetViewAsync(cancellation))?.Find(model) is not null;
        var sources = new FetchSources(EngineAudience.Members)
        {
            Tuning = new EngineTuning { Settings = settings },
            Content = content,
            Origins = origins,
            UsesOrigin = isCatalogued && usesOrigin,
            IsPrivate = swarm.IsPrivate || !isCatalogued,
            ConnectMembers = (engine, key, token) => ConnectAsync(model, getWanted(), engine, key, token),
        };
        var slot = await _engineSlots.AcquireAsync(cancellationToken: cancellation);
        try
        {
            var fetch = await TorrentFetch.StartAsync(engines, sources, clock, cancellation);
            fetch.Slot = slot;
            return fetch;
        }
        catch
        {
            slot.Dispose();
            throw;
        }
    }

    private async Task<MemberSupply> ConnectAsync(
        Hash256 model, SliceSet wanted, ITorrentEngine engine, string key, CancellationToken cancellation)
    {
        await connector.ConnectAsync(engine, key, model, [.. wanted.Slices], cancellation);
        return ModelSourceFinder.GetSupply(await swarm.GetSnapshotAsync(cancellation), model, [.. wanted.Slices]);
    }
}
