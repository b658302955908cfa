using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Swarm;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>A member in the overview's short list. <c>Label</c> is its name and short id.</summary>
internal sealed record MemberSummary(string Label, bool IsOnline, ulong DonatedBytes)
{
    public bool IsPaused { get; init; }
}

/// <summary>Renders a member's view of its network: the nodes, its own reachability and the invite button.</summary>
internal static class NetworkStatusSection
{
    private const int MaxShown = 6;

    /// <summary>Returns this node and the first few others, starting with those whose copies count.</summary>
    public static List<MemberSummary> ListMembers(SwarmSnapshot? snapshot) =>
        snapshot?.GetReachability(snapshot.Now)?.View is { } view ? ListMembers(snapshot, view) : [];

    private static List<MemberSummary> ListMembers(SwarmSnapshot snapshot, SwarmView view) =>
    [
        .. view.Nodes.Values.OrderBy(node => (node.Id != view.Self, node.Standing != MemberStanding.Counted))
            .Take(MaxShown).Select(node => new MemberSummary(
                FormatLabel(snapshot.GetName(node.Id), node.Id, view.Self), node.AbsentSinceMs is null,
                snapshot.Nodes.GetValueOrDefault(node.Id)?.DonatedBytes ?? 0)
            {
                IsPaused = node.IsPaused,
            }),
    ];

    private static string FormatLabel(string name, NodeId node, NodeId self) =>
        node == self && name.Length == 0 ? "this node" : NodeName.Format(name, $"{node}");

    private static string FormatPresence(MemberSummary member) =>
        !member.IsOnline ? "offline" : member.IsPaused ? "paused" : "online";

    public static Html Render(StatusReply node, IEnumerable<MemberSummary> members, DashboardActionControls controls) =>
        Html.Card("network", "Your network", "network", $"""
        <p class="small"><bdi>{node.Network.Name}</bdi></p>
        <p class="figure">{node.NodesOnline + 1}
            <span>of {Plural.Format(node.NodesKnown + 1, "node")} online</span></p>
        <ul class="nodes">{Html.Each(members, member => Html.Of($"""
            <li class="presence {(member.IsOnline ? "online" : "away")}"><bdi>{member.Label}</bdi><p class="small">{(
                FormatPresence(member))} · {ByteSize.Format(member.DonatedBytes)} donated</p></li>
            """))}<li><a href="/members">All nodes</a></li></ul>
        <p class="small">{node.Inbound?.Summary}{(node.Reach is not { UnreachableHolders.Count: > 0 } ? ""
            : $" You cannot reach {UnreachableNodeFormatter.FormatHolders(node)}.")}</p>
        {controls.Button("invite", "Invite someone", "weightswarm invite")}
        """);
}
