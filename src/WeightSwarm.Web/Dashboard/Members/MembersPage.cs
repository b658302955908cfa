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

/// <summary>Serves /members, which combines <c>peers</c>, <c>network members</c> and the curators.</summary>
internal sealed class MembersPage(
    MemberHandler members, SwarmStatusHandler peers, NetworkCommandHandler network, CuratorCommandHandler curators,
    SwarmHandle swarm, Clock clock) : IHttpRouteProvider
{
    public const string Path = "/members";

    private const int MaxShown = 200;

    public void Map(WebApplication app) =>
        app.MapPage(Path, (context, controls) => ReadAsync(controls, FormValues.None, context.RequestAborted));

    public async Task<DashboardPage> ReadAsync(
        DashboardActionControls controls, FormValues typed, CancellationToken cancellation) => Render(
        await members.ListAsync(cancellation), await peers.PeersAsync(cancellation),
        await curators.ListCuratorsAsync(cancellation), await network.GetInfoAsync(cancellation) ?? new(),
        MemberTransfer.List(await swarm.GetSnapshotAsync(cancellation), clock.Now), controls, typed);

    internal static DashboardPage Render(
        MembersReply all, PeersReply others, CuratorsReply curators, NetworkInfo network,
        ILookup<string, MemberTransfer> transfers, DashboardActionControls controls, FormValues typed)
    {
        var byId = others.Peers.ToDictionary(peer => peer.NodeId);
        // Identities are free, so those that do not count must not crowd out the others.
        var shown = all.Members.OrderBy(
            one => (!one.Self, !one.Approved, one.GetStanding() >= ReportedStanding.Unconfirmed))
            .ThenBy(one => NodeName.Format(one.NodeName, one.NodeId), StringComparer.OrdinalIgnoreCase).Take(MaxShown);
        Html RenderRow(MemberInfo member)
        {
            var curator = curators.Curators.FirstOrDefault(one => !one.Founder && one.NodeId == member.NodeId);
            var actions = controls.IsOwner && !member.Self ? RenderActions(member, curator, network, typed) : Html.None;
            return Render(
                member, byId.GetValueOrDefault(member.NodeId), curator, [.. transfers[member.NodeId]], actions,
                controls.IsOwner);
        }

        return new DashboardPage("Nodes", Html.Of($"""
            <h1 class="title">Nodes</h1>
            <section class="models" aria-label="Nodes">
            <ul>{Html.Each(shown, RenderRow)}</ul>
            {(all.Members.Count <= MaxShown ? Html.None : ShellCommandMarkup.Notes(
                [$"{all.Members.Count - MaxShown} more are listed by `weightswarm network members`."]))}
            {controls.Button("invite", "Invite someone", "weightswarm invite")}
            </section>
            """));
    }

    private static Html RenderActions(MemberInfo member, CuratorInfo? curator, NetworkInfo network, FormValues typed)
    {
        var actions = MemberActions.Render(member, network);
        if (!network.Founder) return actions;
        var isBlocked = member.GetStanding() is ReportedStanding.Blocked or ReportedStanding.BlockedHere;
        if (curator is not null)
            return Html.Of($"{(isBlocked ? actions : Html.None)}{CuratorActions.RenderRemoval(curator)}");
        // Only a member's record has the key that an appointment needs.
        return isBlocked || member.Founder || member.GetStanding() == ReportedStanding.Absent ? actions
            : Html.Of($"{actions}{CuratorActions.RenderAppointment(member, typed)}");
    }

    private static Html Render(
        MemberInfo member, PeerInfo? peer, CuratorInfo? curator, List<MemberTransfer> transfers, Html actions,
        bool showsAddress)
    {
        var state = member.Self ? "this node" : peer?.Liveness ?? (member.Left ? "has left" : "not in the network");
        string[] facts = peer is null ? [] :
        [
            $"{ByteSize.Format(peer.DonatedBytes)} donated, {DescribeRoom(peer)}",
            peer.Site, peer.Country, member.Founder ? "founder" : member.Approved ? "approved" : "",
            showsAddress ? peer.Address : "", peer.Relayed ? "through another node" : "", peer.Version,
        ];
        return Html.Of($"""
            <li class="entry" data-key="{member.NodeId}">
            <div><b><bdi>{NodeName.Format(member.NodeName, member.NodeId)}</bdi></b>
            <p class="small">{string.Join(" · ", facts.Where(fact => fact.Length > 0))}</p>
            {(curator is null ? Html.None : Html.Of($"<p>{CuratorActions.Describe(curator)}</p>"))}
            {(DescribeStanding(member) is { } standing ? ShellCommandMarkup.Notes([standing]) : Html.None)}
            {MemberTransfer.Render(transfers)}
            {actions}</div>
            <p class="presence {(member.Self ? "online" : peer?.Liveness)}">{state}{(peer is { AbsentS: > 0 }
                ? $", last seen {DurationFormatter.Format(TimeSpan.FromSeconds(peer.AbsentS))} ago" : "")}</p></li>
            """);
    }

    // A node announces its free space rounded down by up to 3 %, and none while it is paused.
    private static string DescribeRoom(PeerInfo peer) =>
        peer.FreeBytes == 0 ? "no room for copies now" : $"about {ByteSize.FormatCompact(peer.FreeBytes)} free";

    private static string? DescribeStanding(MemberInfo member) => member.GetStanding() switch
    {
        ReportedStanding.Counted or ReportedStanding.Absent => null,
        ReportedStanding.Probation => "On probation: its copies count only within a limit.",
        ReportedStanding.Unchecked => "Unchecked: it has yet to answer a check of its copies.",
        ReportedStanding.Paused => "Paused: its copies count as if it were switched off.",
        _ => "Its copies do not count: " + (EnumNames.Parse<MemberStanding>(member.Standing) is { } known
            ? $"it is {MemberRoster.Describe(known)}." : $"{member.Standing}."),
    };
}
