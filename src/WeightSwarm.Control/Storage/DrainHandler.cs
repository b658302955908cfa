using WeightSwarm.Control.Server;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Handles <c>drain</c>, which moves all of this node's replicas to other nodes.</summary>
public sealed class DrainHandler(
    NodeDescriptionPublisher description, ReplicaWorkQueue replicas, DonationReporter reporter, NodeStore store,
    IReplicaOperations operations, Clock clock) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Drain", DrainAsync), new("LeaveOneCopy", LeaveOneCopyAsync)];

    /// <summary>Records the owner's consent that the running handovers of some models leave one copy.</summary>
    /// <exception cref="CommandException">An id is malformed.</exception>
    public async Task<LeaveOneCopyReply> LeaveOneCopyAsync(LeaveOneCopyRequest request, CancellationToken cancellation)
    {
        var models = request.Models.Select(id => Hash256.TryParseHex(id, out var model) ? model
            : throw new CommandException(ErrorCode.NoSuchModel, "a model's id must have 64 hexadecimal digits"));
        await operations.LeaveOneCopyAsync([.. models]).WaitAsync(cancellation);
        return new LeaveOneCopyReply();
    }

    /// <summary>Starts, shows or cancels the drain.</summary>
    public async Task<DrainReply> DrainAsync(DrainRequest request, CancellationToken cancellation)
    {
        if (store.Membership.Get() is null) throw SwarmHandle.NoNetwork();
        var known = store.Values.Drain.Get();
        if (request.Action == DrainAction.Start)
        {
            var drain = new NodeDrainRequest(
                known?.SinceMs ?? clock.Now.UnixMs, DonatedSpaceHandler.ComputeDeadline(store, request.DeadlineS));
            if (drain.DeadlineMs is null) description.SetDrain(drain);
            else await operations.SetDrainDeadlineAsync(() => description.SetDrain(drain)).WaitAsync(cancellation);
        }
        else if (request.Action == DrainAction.Cancel && known is not null) description.SetDrain(null);
        // A second cancel restores the slices that were still moving to the trash during the first.
        var restored = request.Action == DrainAction.Cancel
            ? await replicas.EndDrainAsync().WaitAsync(cancellation) : 0;
        var reply = await reporter.GetDrainAsync(cancellation);
        reply.SlicesBack = (uint)restored;
        return reply;
    }
}
