using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Starts the core from the stored state, at startup and after a change of network. This service starts after the
/// servers, because it needs their ports.
/// </summary>
public sealed class SwarmCoreLauncher(
    NodeKey key, NodeStore store, SwarmHandle swarm, NodeDescriptionPublisher description, NodeRandomness random,
    GossipStreamTable streams, DaemonOptions options, Clock clock) : IHostedService
{
    // Neither an unresponsive peer nor a failed event loop may hold up the shutdown.
    private static readonly TimeSpan _stopNoticeTimeout = TimeSpan.FromSeconds(1);

    internal NodeId Self => key.Id;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        description.FollowChanges();
        return ResumeAsync();
    }

    /// <summary>Tells the peers that this node is stopping. The event loop and the streams stop later.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (swarm.Current is not { Charter: not null, Peers.IsEmpty: false }) return;
        await AnnounceStopAsync(cancellationToken).WaitAsync(_stopNoticeTimeout, clock.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task AnnounceStopAsync(CancellationToken cancellation)
    {
        swarm.Post(new CoreInput.ShutdownStarted());
        await swarm.FlushAsync(cancellation);
        await streams.CloseAllAsync("the daemon is stopping", clock.Time);
    }

    /// <summary>Announces this node's departure from its network, and stops the core.</summary>
    internal Task LeaveAsync() => swarm.StopCoreAsync(core => UnsignedRecord.SignAll(
        LeaveNetworkPlanner.DraftRetractions(core), key, core.Network,
        store.Sequence.Next(core.ClockSuspectReason is null ? clock.Now.UnixMs : 0), clock.Now.UnixMs));

    /// <summary>Starts the core of the stored network, if there is one.</summary>
    internal Task ResumeAsync()
    {
        if (store.Membership.Get() is not { } membership) return Task.CompletedTask;
        var core = new SwarmCore(
            new SwarmCoreDependencies(
                membership.Network, key, new EcdsaVerifier(), store.Sequence,
                BitConverter.ToUInt64(random.Draw()), random.Draw())
            {
                SurplusTimers = store.SurplusTimers.List(),
                Times = store.Values.Times.Get() ?? [],
                ToleratedDelayMs = options.Test.ToleratedDelayMs,
            },
            clock.Now);
        var known = store.Peers.Load(64).Where(p => p.Node != key.Id).Select(p => p.EndPoint);
        var records = store.Records.LoadAll().Select(record => record.Envelope);
        if (store.Values.LocatingSince.Get() is null) store.Values.LocatingSince.Save(clock.Now.UnixMs);
        StartRecordingWithdrawals();
        var peers = store.Reputation.Load(store.Peers.LoadAnchors(), clock.Now) with
        {
            LocatingSinceMs = store.Values.LocatingSince.Get(),
            Housemates = [.. store.Values.Housemates.Get() ?? []],
        };
        return swarm.StartCoreAsync(core,
        [
            new CoreInput.NodeDescriptionChanged(description.Build()),
            new CoreInput.ReplicaSearchStateChanged(IsPending: true),
            new CoreInput.PinsChanged(store.Pins.List()),
            new CoreInput.BlocksChanged(store.Values.Blocked.Get() ?? []),
            new CoreInput.SavedPeersLoaded(peers),
            new CoreInput.SavedAuditResultsLoaded(store.Audits.Load()) { Holders = store.Audits.LoadHolders() },
            new CoreInput.RecordsRestored(
                [.. membership.Charter.IsEmpty ? records : records.Prepend(membership.Charter)]),
            new CoreInput.BootstrapRequested(
                [.. membership.InvitePeers.Select(p => p.EndPoint).Concat(known).Distinct()]),
        ]);
    }

    private void StartRecordingWithdrawals()
    {
        var since = store.Values.WithdrawalsRecordedSince;
        try
        {
            if (since.Get() is null) since.Save(clock.Now.UnixMs);
        }
        catch (NodeStoreException)
        {
            // A full disk must not stop the start. Until the next one, this key's withdrawals count as the owner's.
        }
    }
}
