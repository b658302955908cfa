using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Models;

/// <summary>Handles <c>withdraw</c>, which takes a model or one attached commit out of the catalogue.</summary>
internal sealed class WithdrawHandler(SwarmHandle swarm, ModelLookup lookup, CatalogueService catalogue)
    : IControlHandler
{
    public IEnumerable<Rpc> Rpcs => [new("Withdraw", WithdrawAsync)];

    private async Task<WithdrawReply> WithdrawAsync(WithdrawRequest request, CancellationToken cancellation)
    {
        var target = await swarm.QueryAsync(core => lookup.FindWithdrawable(core, request.Model), cancellation);
        var (withdrawn, others) = await catalogue.WithdrawAsync(target.RequireWholeModel("withdraw"), cancellation);
        return new WithdrawReply
        {
            Name = withdrawn.Model,
            Revision = withdrawn.Revision,
            Others = (uint)others,
            Commits = { target.Commits },
            InfoHashV2 = $"{withdrawn.ModelId}",
        };
    }
}
