using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>Manages this node's network membership; the node has none until it creates or joins a network.</summary>
public sealed class NetworkMembershipService(
    StateFolder state, NodeStore store, SwarmCoreLauncher launcher, GossipStreamTable streams,
    GossipAdmissionControl admission, Clock clock)
{
    private readonly AsyncLock _lock = new();

    /// <summary>This node's id.</summary>
    public NodeId Self => launcher.Self;

    /// <summary>The network this node has created or joined; null if none.</summary>
    public NetworkId? Network => store.Membership.Get()?.Network;

    /// <summary>Whether this node holds the founder's key of its network.</summary>
    public bool IsFounder => Network is { } network && File.Exists(state.GetFounderKeyPath(network));

    /// <summary>Whether an imported founder's key waits for this node to catch up.</summary>
    internal bool HasWaitingKey =>
        Network is { } network && File.Exists(StateFolder.GetImportedKeyPath(state.FolderPath, network));

    /// <summary>
    /// Keeps the node in its current network until the result is disposed of, so that nothing meant for one network is
    /// published in the next. Exclusive, and not re-entrant.
    /// </summary>
    public Task<IDisposable> LockAsync(CancellationToken cancellation) => _lock.EnterAsync(cancellation);

    /// <summary>
    /// Switches networks: announces this node's departure, stores the change and starts a protocol state machine for
    /// the new network. If the change cannot be stored, or the daemon is killed first, the node resumes its old
    /// network. The caller holds <see cref="LockAsync"/>.
    /// </summary>
    internal async Task ReplaceAsync(NetworkMembershipChange change)
    {
        await launcher.LeaveAsync();
        try
        {
            await streams.CloseAllAsync("this node is leaving the network", clock.Time);
            store.Membership.Replace(change);
            admission.ClearBans();
        }
        finally
        {
            await launcher.ResumeAsync();
        }
    }

    /// <summary>Creates the error for a command that needs the network rules before they have arrived.</summary>
    internal static CommandException NoCharter() => new(
        ErrorCode.NoCharter,
        "this node has not received the network rules yet: see `weightswarm status`, and try again once it has " +
        "connected to another node");

    /// <summary>The error for an <c>add</c> that was started in a network which the node has left since.</summary>
    public static CommandException NetworkChanged(string model) => new(
        ErrorCode.NetworkChanged,
        $"this node left its network while {model} was being added; to publish it in another network, join that " +
        "network and run the same 'add' again, which resumes the work");
}
