using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Overview;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Members;

/// <summary>Serves /members, which combines <c>peers</c> and <c>network members</c>.</summary>
internal sealed class MembersPage(
    MemberHandler members, SwarmStatusHandler peers, NetworkCommandHandler network, SwarmHandle swarm, Clock clock)
    : IHttpRouteProvider
{
    private const int MaxShown = 200;

    public void Map(WebApplication app) => app.MapPage("/members", async (context, controls) => Render(
        await members.ListAsync(context.RequestAborted), await peers.PeersAsync(context.RequestAborted),
        await network.GetInfoAsync(context.RequestAborted) ?? new(),
        MemberTransfer.List(await swarm.GetSnapshotAsync(context.RequestAborted), clock.Now), controls));

    internal static DashboardPage Render(
        MembersReply all, PeersReply others, NetworkInfo network, ILookup<string, MemberTransfer> transfers,
        DashboardActionControls controls)
    {
        var byId = others.Peers.ToDictionary(peer => peer.NodeId);
        // Identities are free, so those that do not count must not crowd out the others.
        var shown = all.Members.OrderBy(
            one => (!one.Self, !one.Approved, one.GetStanding() != ReportedStanding.Counted))
            .ThenBy(one => NodeName.Format(one.NodeName, one.NodeId), StringComparer.OrdinalIgnoreCase).Take(MaxShown);
        return new DashboardPage("Nodes", Html.Of($"""
            <h1 class="title">Nodes</h1>
            <section class="models" aria-label="Nodes">
            <ul>{Html.Each(shown, member => Render(
                member, byId.GetValueOrDefault(member.NodeId), network, [.. transfers[member.NodeId]], controls))}</ul>
            {(all.Members.Count <= MaxShown ? Html.None : ShellCommandMarkup.Notes(
                [$"{all.Members.Count - MaxShown} more are listed by `weightswarm network members`."]))}
            {controls.Button("invite", "Invite someone", "weightswarm invite")}
            </section>
            """));
    }

    private static Html Render(
        MemberInfo member, PeerInfo? peer, NetworkInfo network, List<MemberTransfer> transfers,
        DashboardActionControls controls)
    {
        var state = member.Self ? "this node" : peer?.Liveness ?? "not in the network";
        string[] facts = peer is null ? [] :
        [
            $"{ByteSize.Format(peer.DonatedBytes)} donated, {ByteSize.Format(peer.FreeBytes)} free",
            peer.Site, peer.Country, member.Approved ? "approved" : "",
            controls.IsOwner ? peer.Address : "", peer.Relayed ? "through another node" : "", peer.Version,
        ];
        return Html.Of($"""
            <li class="entry" data-key="{member.NodeId}">
            <div><b><bdi>{NodeName.Format(member.NodeName, member.NodeId)}</bdi></b>
            <p class="small">{string.Join(" · ", facts.Where(fact => fact.Length > 0))}</p>
            {(member.GetStanding() is ReportedStanding.Counted or ReportedStanding.Absent ? Html.None
                : ShellCommandMarkup.Notes([$"Its copies do not count: {DescribeStanding(member.Standing)}."]))}
            {MemberTransfer.Render(transfers)}
            {(controls.IsOwner && !member.Self ? MemberActions.Render(member, network) : Html.None)}</div>
            <p class="presence {(member.Self ? "online" : peer?.Liveness)}">{state}{(peer is { AbsentS: > 0 }
                ? $", last seen {DurationFormatter.Format(TimeSpan.FromSeconds(peer.AbsentS))} ago" : "")}</p></li>
            """);
    }

    private static string DescribeStanding(string standing) =>
        Enum.TryParse<MemberStanding>(standing.Replace("-", ""), ignoreCase: true, out var known)
            ? $"it is {MemberRoster.Describe(known)}" : standing;
}
