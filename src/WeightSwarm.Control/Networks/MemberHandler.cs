using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using MemberList = WeightSwarm.Core.Protocol.Records.MemberList;
using RecordKind = WeightSwarm.Core.Protocol.Records.RecordKind;

namespace WeightSwarm.Control.Networks;

/// <summary>Handles <c>network members</c>, and the commands that block, approve and separate members.</summary>
public sealed class MemberHandler(
    SwarmHandle swarm, NodeStore store, NetworkMembershipService network, SigningKeySelector keys,
    RuleSigner rules) : IControlHandler
{
    private const string BlockEffect =
        "A blocked node's copies, downloads and proposals do not count. Nothing is deleted, and it can still read " +
        "the catalogue and the models";

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Members", ListAsync),
        new("BlockHere", BlockHereAsync),
        new("BlockMembers", BlockAsync),
        new("ApproveMembers", ApproveAsync),
        new("SeparateMembers", SeparateAsync),
    ];

    /// <summary>Lists the members, and whether their replicas count.</summary>
    public async Task<MembersReply> ListAsync(CancellationToken cancellation)
    {
        var (snapshot, revoked) = await swarm.QueryNetworkAsync(
            core => (core.Snapshot, Revoke(core, core.Roster.Listed.Approved)), cancellation);
        var revocable = snapshot.Roster.Listed.Approved.Where(id => !revoked.IsApproved(id)).Select(id => $"{id}")
            .ToHashSet();
        var reply = Map(snapshot);
        foreach (var member in reply.Members) member.Revocable = member.Approved && revocable.Contains(member.NodeId);
        return reply;
    }

    /// <summary>Previews blocking nodes. A block on this node alone has the same effect on its counts.</summary>
    public Task<CopyLossPreview> PreviewBlockAsync(ChangeMembersRequest request, CancellationToken cancellation)
    {
        var nodes = Resolve(request, isBlock: true);
        return CopyLossPreview.ComputeAsync(
            swarm, core => core.Roster with { BlockedHere = core.Roster.BlockedHere.Union(nodes) }, BlockEffect,
            cancellation);
    }

    /// <summary>Previews revoking this node's approvals of nodes.</summary>
    public Task<CopyLossPreview> PreviewRevocationAsync(ChangeMembersRequest request, CancellationToken cancellation)
    {
        var nodes = Resolve(request, isBlock: false);
        var effect = swarm.RequireCharter().Policy.RequiresApproval
            ? "Copies count only on approved nodes" : "Without approval, a new node is on probation again";
        return CopyLossPreview.ComputeAsync(
            swarm, core => Revoke(core, nodes), $"{effect}. Nothing is deleted", cancellation);
    }

    /// <summary>Blocks or unblocks nodes for this node alone.</summary>
    public async Task<MembersReply> BlockHereAsync(ChangeMembersRequest request, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var nodes = Resolve(request, isBlock: true);
        var blocked = Apply(store.Values.Blocked.Get() ?? [], nodes, request.Undo);
        store.Values.Blocked.Save(blocked);
        swarm.Post(new CoreInput.BlocksChanged(blocked));
        return await ReportBlockAsync(nodes, request.Undo, cancellation);
    }

    /// <summary>Blocks or unblocks nodes for the whole network, which only the founder may do.</summary>
    public async Task<MembersReply> BlockAsync(ChangeMembersRequest request, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var nodes = Resolve(request, isBlock: true);
        // The remedy gives full ids, because a prefix only resolves for a known node.
        if (!network.IsFounder)
            throw keys.CreateRefusal(
                ErrorCode.NoFounder,
                "only the founder can change the blocks of the whole network. For this node alone, run " +
                $"`weightswarm peers {(request.Undo ? "unblock" : "block")} {string.Join(' ', nodes)}`");
        var curators = rules.Preview(swarm.RequireCharter()).Curators;
        if (!request.Undo && curators.FirstOrDefault(c => nodes.Contains(c.Key)) is { } curator)
            throw new CommandException(
                ErrorCode.IsCurator,
                $"{swarm.Current!.Describe(curator.Key)} is a curator, and could still change the catalogue: " +
                $"first run `weightswarm network curator remove {curator.Key.ShortId}`");
        using var key = keys.LoadFounder();
        await rules.ChangeMembersAsync(key, nodes, isBlock: true, isListed: !request.Undo, cancellation);
        return await ReportBlockAsync(nodes, request.Undo, cancellation);
    }

    /// <summary>Gives or revokes approvals, which only the founder and curators may do.</summary>
    public async Task<MembersReply> ApproveAsync(ChangeMembersRequest request, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var (nodes, charter) = (Resolve(request, isBlock: false), swarm.RequireCharter());
        // A scope limits a curator's models, not its approvals.
        using var key = keys.FindForModel(charter.FindCurator(network.Self)?.Scope ?? "") ?? throw keys.CreateRefusal(
            ErrorCode.NoCurator,
            "only the founder and curators can approve nodes; `weightswarm network curator list` shows them");
        await rules.ChangeMembersAsync(key, nodes, isBlock: false, isListed: !request.Undo, cancellation);
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var reply = Map(snapshot);
        reply.Notes.AddRange(nodes
            .Where(node => !request.Undo && request.Nodes.Any(text => NodeName.Matches(text, snapshot.GetName(node))))
            .Select(node => $"Anyone can choose any name: confirm the id of {snapshot.Describe(node)} with its owner"));
        if (nodes.Where(node => snapshot.Roster.IsApproved(node) == request.Undo).ToList() is [_, ..] unchanged)
            reply.Notes.Add((request.Undo ? "Still approved, as a curator or by another key: "
                : "An approval has no effect on a blocked node: ") + FormatIds(unchanged));
        return reply;
    }

    /// <summary>Counts nodes that once shared a home with this one as another location.</summary>
    public async Task<MembersReply> SeparateAsync(ChangeMembersRequest request, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var nodes = Resolve(request, isBlock: true);
        var lanPeers = await swarm.QueryNetworkAsync(core => core.ListLanPeers(), cancellation);
        var before = await swarm.RequireSnapshotAsync(cancellation);
        var separated = nodes.Intersect(before.View?.FindMember(before.Self)?.Housemates ?? []).Except(lanPeers)
            .ToList();
        swarm.Post(new CoreInput.SeparationRequested(separated));
        await swarm.FlushAsync(cancellation);
        var reply = new MembersReply { Members = { Map(before).Members } };
        reply.Notes.AddRange(nodes.Select(node => before.Describe(node) + (
            separated.Contains(node) ? " will count as another location than this node, until they share a home again"
            : lanPeers.Contains(node) ? " is still on this node's LAN, so nothing changed. Try again after the move"
            : " is not tied to this node by an earlier home, so nothing changed. Their addresses and labels decide")));
        return reply;
    }

    /// <summary>Returns a node's standing as programs read it. A member is a node with a node record.</summary>
    internal static string FormatStanding(
        SwarmView? view, HolderConditions? conditions, MemberRoster roster, NodeId id, bool isMember)
    {
        var node = view?.FindMember(id);
        var standing = (node?.Standing ?? roster.GetStanding(id)) switch
        {
            MemberStanding.Blocked => ReportedStanding.Blocked,
            MemberStanding.BlockedHere => ReportedStanding.BlockedHere,
            _ when !isMember => ReportedStanding.Absent,
            MemberStanding.OverLimit => ReportedStanding.OverLimit,
            MemberStanding.Unapproved => ReportedStanding.Unapproved,
            MemberStanding.Counted when conditions is not null => conditions.Get(id) switch
            {
                HolderCondition.Paused => ReportedStanding.Paused,
                HolderCondition.Unchecked => ReportedStanding.Unchecked,
                HolderCondition.Probation => ReportedStanding.Probation,
                _ => ReportedStanding.Counted,
            },
            _ => ReportedStanding.Unconfirmed,
        };
        return standing.ToName();
    }

    private async Task<MembersReply> ReportBlockAsync(List<NodeId> nodes, bool undo, CancellationToken cancellation)
    {
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var reply = Map(snapshot);
        if (!undo)
            reply.Notes.Add(
                $"{BlockEffect}. Keys are free, so it can rejoin under a new id" +
                (network.IsFounder && snapshot.Charter is { Policy.RequiresApproval: false }
                    ? "; to count only nodes that you approve, run `weightswarm network set --approval on`" : ""));
        else
            reply.Notes.AddRange(nodes.Where(snapshot.Roster.IsBlocked).Select(node =>
                $"{snapshot.Describe(node)} is still {MemberRoster.Describe(snapshot.Roster.GetStanding(node))}"));
        return reply;
    }

    /// <summary>Returns the roster without this node's approvals of some nodes. Other keys' approvals stay.</summary>
    private MemberRoster Revoke(SwarmCore core, IEnumerable<NodeId> nodes)
    {
        var (founder, listed) = (new NodeId(core.Network.Hash), core.Roster.Listed);
        var own = network.IsFounder ? founder : core.Self;
        var others = core.ListRecords(record => record.Kind == RecordKind.MemberList && record.Author != own);
        var approved = listed.Approved.Except(nodes).Union(MemberList.Read(others, founder).Approved);
        return core.Roster with { Listed = listed with { Approved = approved } };
    }

    /// <summary>Resolves every id before anything changes. A full id need not belong to a member yet.</summary>
    private List<NodeId> Resolve(ChangeMembersRequest request, bool isBlock)
    {
        swarm.RequireCharter();
        var known = ListIds(swarm.Current!).ToList();
        var nodes = request.Nodes.Select(text => NodeId.TryParse(text, out var id)
            ? id : NodeIdPrefixResolver.Find(text, known, swarm.Current!.Nodes, "node", "network members"))
            .Distinct().ToList();
        return !isBlock || request.Undo || !nodes.Contains(network.Self) ? nodes : throw new CommandException(
            ErrorCode.OwnNode, $"{network.Self.ShortId} is this node; `weightswarm network members` lists the others");
    }

    private static ImmutableSortedSet<NodeId> Apply(ImmutableSortedSet<NodeId> set, List<NodeId> nodes, bool undo) =>
        undo ? set.Except(nodes) : set.Union(nodes);

    private static string FormatIds(IEnumerable<NodeId> nodes) => string.Join(' ', nodes.Select(node => node.ShortId));

    private static IEnumerable<NodeId> ListIds(SwarmStatus status) => status.Nodes.Keys
        .Union(status.Roster.Listed.Approved).Union(status.Roster.Listed.Blocked).Union(status.Roster.BlockedHere)
        .Union(status.Charter?.Curators.Select(curator => curator.Key) ?? []);

    private static MembersReply Map(SwarmSnapshot snapshot) =>
        Map(snapshot, snapshot.View is { } view ? new HolderConditions(view, snapshot.Now) : null);

    private static MembersReply Map(SwarmSnapshot snapshot, HolderConditions? conditions) => new()
    {
        // Identities in one location appear together.
        Members =
        {
            ListIds(snapshot).Select(id => Map(snapshot, conditions, id))
                .OrderBy(member => member.Subnets.FirstOrDefault(), StringComparer.Ordinal),
        },
        Notes =
        {
            (snapshot.View?.Nodes.Values ?? []).SelectMany(node => node.Housemates
                .Where(mate => node.Id.CompareTo(mate) < 0)
                .Select(mate => $"{snapshot.Describe(node.Id)} and {snapshot.Describe(mate)} have shared a home, so " +
                    "they count as one location. If one has moved permanently, `weightswarm doctor` on it shows " +
                    "how to separate them")),
        },
    };

    private static MemberInfo Map(SwarmSnapshot snapshot, HolderConditions? conditions, NodeId id)
    {
        var location = snapshot.Locations.GetValueOrDefault(id);
        return new()
        {
            NodeId = id.ToString(),
            NodeName = snapshot.GetName(id),
            Self = id == snapshot.Self,
            Standing = FormatStanding(snapshot.View, conditions, snapshot.Roster, id, snapshot.Nodes.ContainsKey(id)),
            Approved = snapshot.Roster.IsApproved(id),
            Founder = id == snapshot.Charter?.FounderNode,
            Left = snapshot.Departed.ContainsKey(id),
            Subnets = { (location?.Subnets ?? []).Select(FailureDomains.WithoutFamily) },
            Evidence = (location?.Evidence ?? LocationEvidence.None).ToString().ToLowerInvariant(),
        };
    }
}
