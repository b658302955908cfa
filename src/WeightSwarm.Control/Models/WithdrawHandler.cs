using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.History;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Models;

/// <summary>Handles <c>withdraw</c>, which takes a model or one attached commit out of the catalogue.</summary>
public sealed class WithdrawHandler(
    ModelLookup lookup, CatalogueService catalogue, CommitCurator curator, HistoryAudit audit) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
        [new("Withdraw", WithdrawAsync), new("WithdrawUnreviewed", WithdrawUnreviewedAsync)];

    /// <summary>Withdraws a model or a commit. No file is deleted.</summary>
    public async Task<WithdrawReply> WithdrawAsync(WithdrawRequest request, CancellationToken cancellation)
    {
        var target = await lookup.FindWithdrawableAsync(request.Model, cancellation);
        if (target.AttachedCommit is { Entry.Active: true } commit)
            return await WithdrawCommitAsync(commit, cancellation);
        var (withdrawn, others) = await catalogue.WithdrawAsync(target.RequireWholeModel("withdraw"), cancellation);
        return Describe(target, withdrawn, others);
    }

    /// <summary>Replies or fails as <see cref="WithdrawAsync"/> would, without changing anything.</summary>
    public async Task<WithdrawReply> PreviewAsync(string model, CancellationToken cancellation) =>
        await CheckAsync(await lookup.FindWithdrawableAsync(model, cancellation), cancellation);

    /// <summary>Whether the catalogue lists a model or commit, and this node may withdraw it.</summary>
    public async Task<bool> CanWithdrawAsync(string model, CancellationToken cancellation)
    {
        try
        {
            var name = await lookup.FindCataloguedAsync(model, cancellation);
            await CheckAsync(new DeletionTarget(name, findLocal: _ => null), cancellation);
            return true;
        }
        catch (Exception e) when (ControlService.ToExpectedError(e) is not null)
        {
            return false;
        }
    }

    /// <summary>Withdraws the commits that the audit of history reports, or only lists them.</summary>
    /// <exception cref="CommandException">This node may not withdraw one of them. The others are withdrawn.</exception>
    internal async Task<WithdrawUnreviewedReply> WithdrawUnreviewedAsync(
        WithdrawUnreviewedRequest request, CancellationToken cancellation)
    {
        var reply = new WithdrawUnreviewedReply { DryRun = request.DryRun };
        CommandException? refusal = null;
        foreach (var (commit, reason) in await audit.ListAsync(cancellation))
        {
            reply.Commits.Add(
                new UnreviewedCommitInfo { Name = commit.Model, Revision = commit.Revision, Reason = reason });
            try
            {
                if (!request.DryRun) await curator.WithdrawCommitAsync(commit, cancellation);
            }
            catch (CommandException e) when (e.ExitCode == ExitCode.Refused)
            {
                refusal ??= e;
            }
        }
        return refusal is null ? reply : throw refusal;
    }

    private async Task<WithdrawReply> CheckAsync(DeletionTarget target, CancellationToken cancellation)
    {
        if (target.AttachedCommit is { Entry.Active: true } commit)
        {
            await curator.CheckWithdrawalAsync(commit, cancellation);
            return Describe(commit);
        }
        var entry = target.RequireWholeModel("withdraw");
        return Describe(target, entry, await catalogue.CheckWithdrawalAsync(entry, cancellation));
    }

    private static WithdrawReply Describe(DeletionTarget target, CatalogueEntry entry, int others) => new()
    {
        Name = entry.Model,
        Revision = entry.Revision,
        Selection = target.Selection,
        Others = (uint)others,
        Commits = { target.Commits },
        InfoHashV2 = $"{entry.ModelId}",
    };

    private static WithdrawReply Describe(ModelCommit commit) =>
        new() { Name = commit.Model, Revision = commit.Revision, OnlyCommit = true };

    private async Task<WithdrawReply> WithdrawCommitAsync(ModelCommit commit, CancellationToken cancellation)
    {
        await curator.WithdrawCommitAsync(commit, cancellation);
        var reply = Describe(commit);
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
