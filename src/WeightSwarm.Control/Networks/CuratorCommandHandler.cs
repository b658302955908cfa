using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Handles <c>network curator</c>, which decides who may add models.</summary>
public sealed class CuratorCommandHandler(
    SwarmHandle swarm, Clock clock, NetworkMembershipService network, CuratorPermissionService curators,
    RuleSigner rules) : IControlHandler
{
    private static readonly CuratorBudgetUsage _emptyAccount = new(0, 0, 0);

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("ListCurators", ListCuratorsAsync),
        new("AddCurator", AddCuratorAsync),
        new("RemoveCurator", RemoveCuratorAsync),
    ];

    /// <summary>Lists the founder and the curators.</summary>
    public Task<CuratorsReply> ListCuratorsAsync(CancellationToken cancellation) =>
        BuildCuratorsReplyAsync(default, cancellation);

    /// <summary>Appoints a curator, or replaces its limits. Only the founder may do that.</summary>
    public async Task<CuratorsReply> AddCuratorAsync(AddCuratorRequest request, CancellationToken cancellation)
    {
        if (request.Scope.Length > 256 || request.Scope.Any(char.IsControl))
            throw new CommandException(
                ErrorCode.BadScope,
                $"the scope must be printable text of at most 256 characters (it has {request.Scope.Length})");
        if (request.BudgetBytes > 1UL << 60 || request.TermS > 100UL * 366 * 86_400)
            throw new CommandException(
                ErrorCode.BadLimit, "the budget must be at most 1 EiB, and the term at most 100 years");
        var takeover = await curators.AddAsync(
            request.Node, request.Scope, (long)request.BudgetBytes, (long)request.TermS * 1000,
            cancellation);
        return await BuildCuratorsReplyAsync(takeover, cancellation);
    }

    /// <summary>Previews a removal in which the founder takes over the curator's models and approvals.</summary>
    public Task<CopyLossPreview> PreviewRemovalAsync(string node, CancellationToken cancellation)
    {
        var charter = swarm.RequireCharter();
        var id = curators.Find(node).Key;
        var after = charter with { Curators = charter.Curators.RemoveAll(curator => curator.Key == id) };
        // The founder approves the node itself only if the network requires approval.
        return CopyLossPreview.ComputeAsync(
            swarm, core => charter.Policy.RequiresApproval ? core.Roster : core.Roster with { Charter = after },
            "The node is new, so it is on probation again unless you approve it. Nothing is deleted", cancellation);
    }

    /// <summary>Removes a curator. Only the founder may do that.</summary>
    public async Task<CuratorsReply> RemoveCuratorAsync(RemoveCuratorRequest request, CancellationToken cancellation)
    {
        var removal = await curators.RemoveAsync(
            request.Node, (long)Math.Min(request.SinceMs, 1UL << 53), cancellation);
        return await BuildCuratorsReplyAsync(removal, cancellation);
    }

    private async Task<CuratorsReply> BuildCuratorsReplyAsync(
        CuratorTakeoverResult takeover, CancellationToken cancellation)
    {
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        return new()
        {
            TakenOver = (uint)takeover.TakenOver,
            Dropped = (uint)takeover.Dropped,
            Curators = { ListCurators(snapshot, network.IsFounder, clock.Now) },
            Notes =
            {
                takeover.WithdrawnCommits.Select(commit => $"withdrew the commit {commit}, which that key had added"),
                rules.DeferredCurators.Select(curator => DescribeDeferred(snapshot, curator)),
            },
        };
    }

    private string DescribeDeferred(SwarmSnapshot snapshot, NodeId curator) =>
        $"{snapshot.Describe(curator)} may have added models that this node has not seen. To keep them, " +
        (rules.Preview(swarm.RequireCharter()).FindCurator(curator) is null
            ? "its term has ended, but its key stays in the rules until this node has caught up. If the key was " +
                $"stolen, run `weightswarm network curator remove {curator.ShortId} --since TIME`"
            : "its new scope and budget take effect once this node has caught up");

    /// <summary>Lists the founder, then the other curators in the order of the network rules.</summary>
    private IEnumerable<CuratorInfo> ListCurators(SwarmSnapshot snapshot, bool isFounder, Instant now)
    {
        var founder = new NodeId(snapshot.Network.Hash);
        var own = snapshot.Curation.Accounts.GetValueOrDefault(founder, _emptyAccount);
        yield return new CuratorInfo
        {
            // The network is named after the founder's key.
            NodeId = snapshot.Network.Show(swarm.IsPrivate),
            Founder = true,
            Self = isFounder,
            Entries = (uint)own.Entries,
            Bytes = (ulong)own.Bytes,
        };
        foreach (var curator in snapshot.Charter is { } charter ? rules.Preview(charter).Curators : [])
        {
            var account = snapshot.Curation.Accounts.GetValueOrDefault(curator.Key, _emptyAccount);
            yield return new CuratorInfo
            {
                NodeId = curator.Key.ToString(),
                NodeName = snapshot.GetName(curator.Key),
                Self = curator.Key == snapshot.Self,
                Scope = curator.Scope,
                BudgetBytes = (ulong)curator.BudgetBytes,
                ExpiresMs = (ulong)curator.ExpiresMs,
                Expired = curator.ExpiresMs > 0 && curator.ExpiresMs <= now.UnixMs,
                Entries = (uint)account.Entries,
                Bytes = (ulong)account.Bytes,
                OverBudget = (uint)account.OverBudget,
            };
        }
    }
}
