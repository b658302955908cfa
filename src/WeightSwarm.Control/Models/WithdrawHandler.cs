using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Models;

/// <summary>Handles <c>withdraw</c>, which takes a model or one attached commit out of the catalogue.</summary>
internal sealed class WithdrawHandler(
    ModelLookup lookup, CatalogueService catalogue, CommitCurator curator) : IControlHandler
{
    public IEnumerable<Rpc> Rpcs => [new("Withdraw", WithdrawAsync)];

    private async Task<WithdrawReply> WithdrawAsync(WithdrawRequest request, CancellationToken cancellation)
    {
        var target = await lookup.FindWithdrawableAsync(request.Model, cancellation);
        if (target.AttachedCommit is { Entry.Active: true } commit)
            return await WithdrawCommitAsync(commit, cancellation);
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

    private async Task<WithdrawReply> WithdrawCommitAsync(ModelCommit commit, CancellationToken cancellation)
    {
        await curator.WithdrawCommitAsync(commit, cancellation);
        var reply = new WithdrawReply { Name = commit.Model, Revision = commit.Revision, OnlyCommit = true };
        try
        {
            reply.Current = (await lookup.FindAsync(commit.Model, cancellation)).RequireCommit().ShortName;
        }
        catch (CommandException)
        {
            // The withdrawal has succeeded, although the name is now unknown or ambiguous.
        }
        return reply;
    }
}
