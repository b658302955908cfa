using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Puts an imported founder's key to use once this node has caught up. The key arrives as a file, because whoever may
/// use the control socket must not thereby handle keys.
/// </summary>
internal sealed partial class ImportedKeyLoop(
    NetworkMembershipService network, StateFolder state, NodeStore store, SwarmHandle swarm, Clock clock,
    ILogger<ImportedKeyLoop> log) : PeriodicLoop(clock)
{
    protected override long IntervalMs => 1_000;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (swarm.Current is not { Charter: not null, Peers.IsEmpty: false, Network: var id }) return;
        var imported = StateFolder.GetImportedKeyPath(state.FolderPath, id);
        if (!File.Exists(imported)) return;
        using var membership = await network.LockAsync(stopping);
        // The core's time does not advance while it is idle.
        swarm.Post(new CoreInput.Tick());
        var isReady = await swarm.QueryAsync(
            core => core is { IsCaughtUp: true, IsSynchronised: true } && core.Network == id, stopping);
        if (!isReady) return;
        // The peers may have missed the founder's last rules too, so this node signs as a restored founder does.
        store.Values.CaughtUpAfterRestore.Save(Clock.Now.UnixMs);
        var path = state.GetFounderKeyPath(id);
        if (File.Exists(path)) File.Move(path, Path.Combine(state.FolderPath, $"replaced-{Guid.NewGuid():N}.key"));
        File.Move(imported, path);
        LogInUse();
    }

    [LoggerMessage(2813, LogLevel.Information, "This node has caught up, and now uses the imported founder's key")]
    private partial void LogInUse();
}
