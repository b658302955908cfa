using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>Tells the other members for which models this node answers searches by name.</summary>
internal sealed class FinderRoleLoop : PeriodicLoop
{
    private readonly FindableSetting _setting;
    private readonly FinderGateway _gateway;
    private readonly NodeDescriptionPublisher _description;

    public FinderRoleLoop(
        FindableSetting setting, FinderGateway gateway, NodeDescriptionPublisher description, Clock clock)
        : base(clock)
    {
        (_setting, _gateway, _description) = (setting, gateway, description);
        // The service is created before the node first describes itself.
        description.FinderRole = Role;
    }

    protected override long IntervalMs => 2_000;

    private (bool IsUnfindable, bool HasGateway) Role => (!_setting.IsAllowed, _setting.IsAllowed && _gateway.IsOn);

    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        if (_description.FinderRole == Role) return Task.CompletedTask;
        _description.FinderRole = Role;
        _description.Refresh();
        return Task.CompletedTask;
    }
}
