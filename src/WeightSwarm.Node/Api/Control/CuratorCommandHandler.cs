using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>network curator</c> (who may add models), <c>proposals</c> and <c>withdraw</c>.</summary>
internal sealed class CuratorCommandHandler(
    SwarmHandle swarm, Clock clock, NetworkMembershipService network, CatalogueService catalogue,
    CuratorPermissionService curators, ModelProposalService proposals, NodeStore store)
{
    public Task<CuratorsReply> ListCuratorsAsync(CancellationToken cancellation) =>
        BuildCuratorsReplyAsync(default, cancellation);

    public async Task<CuratorsReply> AddCuratorAsync(AddCuratorRequest request, CancellationToken cancellation)
    {
        if (request.Scope.Length > 256 || request.Scope.Any(char.IsControl))
            throw CommandException.Usage(
                "bad-scope",
                $"--scope must be printable text of at most 256 characters (it has {request.Scope.Length})");
        if (request.BudgetBytes > 1UL << 60 || request.TermS > 100UL * 366 * 86_400)
            throw CommandException.Usage("bad-limit", "--budget must be at most 1 EiB, and --for at most 100 years");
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

    public async Task<ProposalsReply> AcceptProposalAsync(AcceptProposalRequest request, CancellationToken cancellation)
    {
        await proposals.AcceptAsync(request.Model, (int)Math.Min(request.Copies, 64), cancellation);
        return await ListProposalsAsync(cancellation);
    }

    public async Task<ProposalsReply> RefuseProposalAsync(RefuseProposalRequest request, CancellationToken cancellation)
    {
        if (request.Reason.Length is 0 or > 256)
            throw CommandException.Usage(
                "bad-reason", $"the reason has {request.Reason.Length} characters; it must have 1 to 256");
        await proposals.RejectAsync(request.Model, request.Reason, cancellation);
        return await ListProposalsAsync(cancellation);
    }

    public async Task<WithdrawReply> WithdrawAsync(WithdrawRequest request, CancellationToken cancellation)
    {
        var entry = await swarm.QueryAsync(core => ModelLookup.FindWithdrawable(core, request.Model), cancellation);
        var (withdrawn, others) = await catalogue.WithdrawAsync(entry, cancellation);
        return new WithdrawReply { Name = withdrawn.Model, Revision = withdrawn.Revision, Others = (uint)others };
    }

    private Task<CuratorsReply> BuildCuratorsReplyAsync(
        CuratorRemovalResult removal, CancellationToken cancellation) =>
        swarm.QueryNetworkAsync(core => new CuratorsReply
        {
            TakenOver = (uint)removal.TakenOver,
            Dropped = (uint)removal.Dropped,
            Curators = { CuratorReplyMapper.ListCurators(core, network.IsFounder, clock.Now) },
        }, cancellation);

    public Task<ProposalsReply> ListProposalsAsync(CancellationToken cancellation)
    {
        var offers = store.Offers.List();
        return swarm.QueryNetworkAsync(
            core => new ProposalsReply { Proposals = { CuratorReplyMapper.ListProposals(core, offers) } },
            cancellation);
    }
}
