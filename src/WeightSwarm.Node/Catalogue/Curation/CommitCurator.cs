using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Attaches commits to catalogued models, and withdraws them. Writes are durable on return.</summary>
public sealed class CommitCurator(SigningKeySelector keys, CatalogueService catalogue, SwarmHandle swarm)
{
    /// <summary>Whether this node may attach commits to an entry under a name.</summary>
    public bool CanAttach(CatalogueEntry entry, string model)
    {
        using CatalogueSigningKey? key = keys.FindForModel(entry.Model), renamed = keys.FindForModel(model);
        return key is not null && renamed is not null;
    }

    /// <summary>
    /// Attaches a commit whose contents are in this node's store, and returns it. For another curator's model, this
    /// node signs an entry of its own.
    /// </summary>
    /// <exception cref="CommandException">The model was withdrawn, or does not fit in the budget.</exception>
    public async Task<ModelCommit> AttachAsync(
        CatalogueEntry entry, CommitAttachment commit, CancellationToken cancellation)
    {
        using var key = keys.RequireForModel(entry.Model);
        if (!await TakesEffectAsync(key, entry, commit, cancellation))
            throw CreateWithdrawnCommitError(new ModelCommit(entry, commit));
        CatalogueEntry? updated;
        if (await catalogue.IsAuthorAsync(key, entry, cancellation))
        {
            await catalogue.WriteCommitsAsync(
                key, entry.ModelId, core => core.View!.Find(entry.ModelId) is null ? [] : [commit], cancellation);
            updated = (await swarm.GetViewAsync(cancellation))?.Find(entry.ModelId)?.Entry;
        }
        else
        {
            await catalogue.CheckBudgetAsync(entry.Model, entry.Bytes, cancellation);
            updated = await catalogue.AmendAsync(key, entry.ModelId, current => current.Attach([commit]), cancellation);
        }
        return updated?.Attach([commit]).FindCommit(commit.Model, commit.Revision) ?? throw new CommandException(
            ErrorCode.Withdrawn, $"{entry.Model} was withdrawn from the catalogue");
    }

    /// <summary>Withdraws one attached commit. The model's other commits stay.</summary>
    /// <exception cref="CommandException">This node is not the founder, and another key lists the commit.</exception>
    public async Task WithdrawCommitAsync(ModelCommit commit, CancellationToken cancellation)
    {
        using var key = keys.RequireForModel(commit.Model);
        await CheckWithdrawalAsync(commit, cancellation);
        await catalogue.WriteCommitsAsync(key, commit.ModelId, _ => [commit.Attachment!.Withdraw()], cancellation);
    }

    /// <summary>Throws <see cref="CommandException"/> unless this node may withdraw an attached commit.</summary>
    public async Task CheckWithdrawalAsync(ModelCommit commit, CancellationToken cancellation)
    {
        using var key = keys.RequireForModel(commit.Model);
        var withdrawal = commit.Attachment!.Withdraw();
        if (!await TakesEffectAsync(key, commit.Entry, withdrawal, cancellation))
            throw new CommandException(
                ErrorCode.NotYours,
                $"{commit.ShortName} was catalogued by another node: ask the founder to withdraw it");
    }

    /// <summary>Lists a withdrawn commit again, with the branches and tags that it had.</summary>
    /// <exception cref="CommandException">This node may not, or the model is withdrawn too.</exception>
    public Task UndoCommitWithdrawalAsync(ModelCommit commit, CancellationToken cancellation) => AttachAsync(
        commit.Entry, (commit.Attachment! with { Round = 0 }).Replace(commit.Attachment), cancellation);

    /// <summary>Creates the error for a withdrawn commit that this node may not list again.</summary>
    public static CommandException CreateWithdrawnCommitError(ModelCommit commit) => new(
        ErrorCode.Withdrawn, $"{commit.ShortName} was withdrawn from the catalogue; ask the founder to add it again");

    private Task<bool> TakesEffectAsync(
        CatalogueSigningKey key, CatalogueEntry entry, CommitAttachment statement, CancellationToken cancellation) =>
        swarm.QueryNetworkAsync(
            core => ListingDraft.TakesEffect(core, key.Author.Id, entry.ModelId, statement), cancellation);
}
