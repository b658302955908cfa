using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Handles <c>network show</c>, <c>network set</c> and <c>invite</c>.</summary>
public sealed class NetworkCommandHandler(
    SwarmHandle swarm, Clock clock, NodeKey key, NetworkMembershipService network, NetworkRuleEditor rules,
    InviteBuilder invites, ModelLookup lookup) : IControlHandler, IStatusSource
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("ShowNetwork", ShowNetworkAsync),
        new("SetNetwork", SetNetworkAsync),
        new("SetModelCopies", SetModelCopiesAsync),
        new("Invite", InviteAsync),
    ];

    /// <summary>Changes the network's rules, which only the founder may do.</summary>
    public async Task<NetworkReply> SetNetworkAsync(SetNetworkRequest request, CancellationToken cancellation)
    {
        var valid = Apply(request.Copies, request.Domains, ReplicationPolicy.Default);
        var change = new RuleChange();
        if (request.Copies > 0) change.Copies = request.Copies;
        if (request.Domains.Length > 0) change.CountsEveryNode = valid.Domains == FailureDomainRule.Node;
        if (request.HasMakeRoom) change.MakeRoom = request.MakeRoom;
        if (request.HasRescue) change.Rescue = request.Rescue;
        if (request.HasApproval) change.Approval = request.Approval;
        var before = await rules.SetPolicyAsync(change, cancellation);
        var reply = await ShowNetworkAsync(cancellation);
        if (reply.Network.Copies < before.Copies) reply.Notes.Add(DescribeSurplusDeletion(before.Timings.SurplusMs));
        if (request.Rescue && !reply.Network.MakeRoom)
            reply.Notes.Add("--rescue has no effect until you run `weightswarm network set --make-room on`");
        if (request.Approval)
            reply.Notes.Add("Copies now count only on this node, on curators and on approved nodes. List them " +
                "with `weightswarm network members`, and approve others with `weightswarm network approve NODE`");
        var exceptions = ((await swarm.GetViewAsync(cancellation))?.Models ?? [])
            .Where(m => m.Entry.Copies > 0).Select(m => m.Entry.Model).ToList();
        if (request.Copies > 0 && exceptions.Count > 0)
            reply.Notes.Add(
                $"Models with their own target are not affected: {SentenceFormatter.JoinFirst(exceptions)}. To " +
                "reset one: `weightswarm network set --model MODEL --copies default`");
        return reply;
    }

    /// <summary>Previews the request's target and approval rule, the only rules that can lower a count.</summary>
    public Task<CopyLossPreview> PreviewAsync(SetNetworkRequest request, CancellationToken cancellation)
    {
        var charter = swarm.RequireCharter();
        var policy = Apply(request.Copies, domains: "", charter.Policy);
        if (request.HasApproval) policy = policy with { RequiresApproval = request.Approval };
        var note = request.Approval
            ? "Copies would count only on this node, on curators and on approved nodes. Nothing is deleted. To keep " +
                "the other nodes' copies counting, approve those nodes first"
            : $"A lost copy is replaced only up to the target. {DescribeSurplusDeletion(policy.Timings.SurplusMs)}";
        return CopyLossPreview.ComputeAsync(
            swarm, core => core.Roster with { Charter = charter with { Policy = policy } }, note, cancellation);
    }

    /// <summary>Sets one model's target; 0 restores the network's default.</summary>
    public async Task<ModelCopiesReply> SetModelCopiesAsync(
        SetModelCopiesRequest request, CancellationToken cancellation)
    {
        var copies = CheckCopies(request.Copies);
        var name = await lookup.FindCataloguedAsync(request.Model, cancellation);
        var entry = (name with { Matches = CommitEntryRanking.SelectBest(name.Matches) }).RequireOnlyEntry();
        var before = await rules.SetCopiesAsync(
            core => ModelLookup.RequireView(core.Snapshot, entry), copies, cancellation);
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var (after, policy) = (ModelLookup.RequireView(snapshot, entry), snapshot.View!.Policy);
        var reply = new ModelCopiesReply
        {
            Name = after.Entry.Model,
            Revision = after.Entry.Revision,
            Selection = snapshot.View.Labels.GetSelection(after.Entry),
            TargetCopies = (uint)after.GetTarget(policy),
            FollowsNetwork = after.Entry.Copies == 0,
        };
        if (RiskyRemedy.ListCommits([after.Entry]) is [_, ..] commits)
            reply.Notes.Add($"The target applies to {RiskyRemedy.FormatCommits(commits)}");
        if (after.Entry.Copies != copies)
            reply.Notes.Add("Someone else also added this model, and their number of copies takes precedence; " +
                "the network's founder can overrule it");
        if (after.Origin.HasChanged) reply.Notes.Add(
            "The target includes extra copies, because the model was changed or removed at its original site");
        if (after.IsFounderEntry && !before.IsFounderEntry)
            reply.Notes.Add("The model's catalogue entry now belongs to the founder, so whoever added the model " +
                "can no longer change or withdraw it");
        if (after.GetTarget(policy) < before.GetTarget(policy))
            reply.Notes.Add(
                DescribeSurplusDeletion(
                    after.IsFounderEntry ? policy.Timings.EntrySettleMs : policy.Timings.CuratorSettleMs));
        return reply;
    }

    /// <summary>Creates an invite with this node's current addresses.</summary>
    public async Task<InviteReply> InviteAsync(CancellationToken cancellation)
    {
        var (invite, at, warning) = await invites.CreateAsync(cancellation);
        return new InviteReply
        {
            Invite = invite.ToString(),
            Secret = swarm.IsPrivate,
            Addresses = { invite.Addresses.Select(address => address.ToString()) },
            At = at?.ToString() ?? "",
            Warning = warning,
        };
    }

    /// <summary>Applies <c>--copies</c> and <c>--domains</c>; 0 and empty keep the current values.</summary>
    internal static ReplicationPolicy Apply(uint copies, string domains, ReplicationPolicy policy) => policy with
    {
        Copies = copies == 0 ? policy.Copies : CheckCopies(copies),
        Domains = domains switch
        {
            "" => policy.Domains,
            "subnet" => FailureDomainRule.Subnet,
            "node" => FailureDomainRule.Node,
            _ => throw new CommandException(ErrorCode.BadDomains, $"--domains must be subnet or node, not '{domains}'"),
        },
    };

    private static int CheckCopies(uint copies) => copies <= 64 ? (int)copies
        : throw new CommandException(ErrorCode.BadCopies, $"the number of copies must be from 1 to 64, not {copies}");

    private static string DescribeSurplusDeletion(long settleMs) =>
        $"Nodes wait at least {DurationFormatter.Format(settleMs)} before deleting surplus copies, and may keep " +
        "up to two copies above the new target";

    internal async Task<NetworkReply> ShowNetworkAsync(CancellationToken cancellation) => new()
    {
        Network = await GetInfoAsync(cancellation) ?? throw SwarmHandle.NoNetwork(),
        Notes = { FailureDomainWarnings.Build(await swarm.GetViewAsync(cancellation), network.IsFounder) },
    };

    /// <inheritdoc/>
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation) =>
        reply.Network = await GetInfoAsync(cancellation);

    /// <summary>Describes this node's network; null if it has none.</summary>
    public async Task<NetworkInfo?> GetInfoAsync(CancellationToken cancellation)
    {
        if (network.Network is not { } id) return null;
        var charter = (await swarm.GetSnapshotAsync(cancellation))?.Charter;
        var info = new NetworkInfo
        {
            NetworkId = id.Show(isPrivate: charter?.Policy.IsPrivate ?? true),
            Founder = network.IsFounder,
            Curator = network.IsFounder || (charter is not null && IsCurator(charter)),
            CharterKnown = charter is not null,
        };
        if (charter is null) return info;
        info.Name = charter.Name;
        info.Copies = (uint)charter.Policy.Copies;
        info.Pace = charter.Policy.Timings.Name;
        info.Domains = charter.Policy.Domains == FailureDomainRule.Node ? "node" : "subnet";
        info.SliceBytes = (ulong)charter.Policy.SliceBytes;
        info.Private = charter.Policy.IsPrivate;
        info.MakeRoom = charter.Policy.RebalancesWhenFull;
        info.Rescue = charter.Policy.RescuesSingleCopies;
        info.Approval = charter.Policy.RequiresApproval;
        return info;
    }

    private bool IsCurator(Core.Common.Policies.Charter charter) =>
        charter.FindCurator(key.Id) is { } curator && charter.IsCurator(key.Id, curator.Scope, clock.Now.UnixMs);
}
