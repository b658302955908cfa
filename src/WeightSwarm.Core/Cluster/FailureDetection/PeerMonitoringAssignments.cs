using System.Runtime.InteropServices;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.FailureDetection;

/// <summary>
/// The nodes whose liveness this node monitors. When a node joins, the set is updated incrementally: this node may
/// start to monitor the newcomer, or be displaced by it as a monitor. A departure requires a full rebuild.
/// </summary>
internal sealed class PeerMonitoringAssignments(NodeId self)
{
    private readonly MonitoringNodeSelector.Member _self = new(self);
    private readonly List<MonitoringNodeSelector.Member> _members = [];
    // For each subject, the number of monitors ranked ahead of this node; less than MonitoringNodeSelector.PerNode.
    private readonly SortedDictionary<NodeId, int> _ahead = [];
    private bool _isMember;

    /// <summary>The nodes that this node monitors, ordered by id.</summary>
    public IReadOnlyCollection<NodeId> Subjects => _ahead.Keys;

    public bool Contains(NodeId subject) => _ahead.ContainsKey(subject);

    /// <summary>Returns the nodes assigned to monitor the given node, best rendezvous score first.</summary>
    public IReadOnlyList<NodeId> GetMonitors(NodeId subject) =>
        MonitoringNodeSelector.Select(subject, CollectionsMarshal.AsSpan(_members));

    public void Rebuild(IEnumerable<NodeId> nodes, IReadOnlyCollection<NodeId> reachable)
    {
        _members.Clear();
        _members.AddRange(reachable.Select(n => new MonitoringNodeSelector.Member(n)));
        _isMember = reachable.Contains(self);
        _ahead.Clear();
        foreach (var node in nodes) Consider(node);
    }

    /// <summary>
    /// Updates which nodes this node monitors, after a node joins or gains a dialable address. Returns false if the
    /// assignments must be recomputed from scratch instead.
    /// </summary>
    public bool TryApply(MemberArrival arrival)
    {
        if (arrival.Node == self && arrival.GainedAddress) return false;
        if (arrival.GainedAddress) AddMember(new MonitoringNodeSelector.Member(arrival.Node));
        if (arrival.IsNew) Consider(arrival.Node);
        return true;
    }

    private void AddMember(MonitoringNodeSelector.Member member)
    {
        _members.Add(member);
        List<NodeId>? behind = null;
        foreach (var subject in _ahead.Keys)
            if (member.Node != subject && member.IsAhead(subject, _self))
                (behind ??= []).Add(subject);
        foreach (var subject in behind ?? [])
            if (++_ahead[subject] == MonitoringNodeSelector.PerNode)
                _ahead.Remove(subject);
    }

    private void Consider(NodeId subject)
    {
        if (!_isMember || subject == self) return;
        var ahead = MonitoringNodeSelector.CountAhead(subject, _self, CollectionsMarshal.AsSpan(_members));
        if (ahead < MonitoringNodeSelector.PerNode) _ahead[subject] = ahead;
    }
}
