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
internal sealed class CuratorCommandHandler(
    SwarmHandle swarm, Clock clock, NetworkMembershipService network, CuratorPermissionService curators)
    : IControlHandler
{
    private static readonly CuratorBudgetUsage _emptyAccount = new(0, 0, 0);

    public IEnumerable<Rpc> Rpcs =>
    [
        new("ListCurators", ListCuratorsAsync),
        new("AddCurator", AddCuratorAsync),
        new("RemoveCurator", RemoveCuratorAsync),
    ];

    public Task<CuratorsReply> ListCuratorsAsync(CancellationToken cancellation) =>
        BuildCuratorsReplyAsync(default, cancellation);

    public async Task<CuratorsReply> AddCuratorAsync(AddCuratorRequest request, CancellationToken cancellation)
    {
        if (request.Scope.Length > 256 || request.Scope.Any(char.IsControl))
            throw CommandException.Usage(
                ErrorCode.BadScope,
                $"--scope must be printable text of at most 256 characters (it has {request.Scope.Length})");
        if (request.BudgetBytes > 1UL << 60 || request.TermS > 100UL * 366 * 86_400)
            throw CommandException.Usage(
                ErrorCode.BadLimit, "--budget must be at most 1 EiB, and --for at most 100 years");
        await curators.AddAsync(
            request.Node, request.Scope, (long)request.BudgetBytes, (long)request.TermS * 1000,
            cancellation);
        return await BuildCuratorsReplyAsync(default, cancellation);
    }

    public async Task<CuratorsReply> RemoveCuratorAsync(RemoveCuratorRequest request, CancellationToken cancellation)
    {
        var removal = await curators.RemoveAsync(
            request.Node, (long)Math.Min(request.SinceMs, 1UL << 53), cancellation);
        return await BuildCuratorsReplyAsync(removal, cancellation);
    }

    private async Task<CuratorsReply> BuildCuratorsReplyAsync(
        CuratorRemovalResult removal, CancellationToken cancellation) =>
        new()
        {
            TakenOver = (uint)removal.TakenOver,
            Dropped = (uint)removal.Dropped,
            Curators = { ListCurators(await swarm.RequireSnapshotAsync(cancellation), network.IsFounder, clock.Now) },
        };

    /// <summary>Lists the founder, then the other curators in the order of the network rules.</summary>
    private static IEnumerable<CuratorInfo> ListCurators(SwarmSnapshot snapshot, bool isFounder, Instant now)
    {
        var founder = new NodeId(snapshot.Network.Hash);
        var own = snapshot.Curation.Accounts.GetValueOrDefault(founder, _emptyAccount);
        yield return new CuratorInfo
        {
            NodeId = founder.ToString(),
            Founder = true,
            Self = isFounder,
            Entries = (uint)own.Entries,
            Bytes = (ulong)own.Bytes,
        };
        foreach (var curator in snapshot.Charter?.Curators ?? [])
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
