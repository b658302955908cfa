using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Reviews proposals: requests to add a model or a commit, made by members that may not add it themselves.
/// </summary>
public sealed class ModelProposalService(
    SigningKeySelector keys, CatalogueService catalogue, CommitCurator curator, SwarmHandle swarm,
    ModelContentProvider contents, CommitProofProvider proofs, AttachmentFetcher attachments,
    ContentAddressedStore store, CommitReporter reporter, Clock clock)
{
    /// <summary>
    /// Fetches the file lists of the first of a model's proposals, and returns the entry that accepting would sign.
    /// Returns null and the reason if one is unavailable or does not match.
    /// </summary>
    public async Task<(ModelContent? Content, string Problem)> LoadAsync(
        IReadOnlyList<CatalogueProposal> proposals, CancellationToken cancellation)
    {
        var sources = await ListSourcesAsync(proposals, cancellation);
        var (content, problem) = await contents.GetAsync(proposals[0].Entry, sources, cancellation);
        if (content is null) return (null, problem);
        var entry = proposals[0].ToAcceptedEntry(clock.Now.UnixMs, content.Manifest);
        foreach (var commit in entry.Attachments)
        {
            (var listed, problem) = await contents.GetAsync(new ModelCommit(entry, commit), sources, cancellation);
            if (listed is null) return (null, problem);
            entry = entry.Attach([commit.WithImpliedHazards(listed.CommitManifest, content.Manifest)]);
        }
        return (content with { Entry = entry }, "");
    }

    /// <summary>Catalogues the first of a model's proposals, after fetching and checking all but its weights.</summary>
    /// <exception cref="CommandException">This node may not accept it, the model exceeds this curator's size budget, or
    /// its metadata or an attached file is unavailable or does not match.</exception>
    public async Task AcceptAsync(
        IReadOnlyList<CatalogueProposal> proposals, int copies, CancellationToken cancellation)
    {
        var entry = proposals[0].Entry;
        using var key = keys.RequireForModel(entry.Model);
        foreach (var name in entry.Attachments.Select(one => one.Model).Distinct())
            keys.RequireForModel(name).Dispose();
        if (!await catalogue.IsAuthorAsync(key, entry, cancellation))
            await catalogue.CheckBudgetAsync(entry.Model, entry.Bytes, cancellation);
        var (content, problem) = await LoadAsync(proposals, cancellation);
        entry = content?.Entry ?? throw CreateUnavailableError(entry, problem);
        var sources = await ListSourcesAsync(proposals, cancellation);
        foreach (var commit in entry.Attachments) await FetchCommitAsync(content, commit, sources, cancellation);

        if (proposals[0].AddsOnlyCommits)
        {
            foreach (var commit in entry.Attachments) await curator.AttachAsync(entry, commit, cancellation);
            await reporter.ReportAsync(cancellation);
            if (copies > 0)
                await catalogue.UpdateAsync(key, entry.ModelId, now => now with { Copies = copies }, cancellation);
            return;
        }
        if (copies > 0) entry = entry with { Copies = copies };
        await proofs.GetAsync(content, sources, cancellation);
        // An invalid commit proof is no reason to reject the model.
        if (proofs.FindRejection(entry.FirstCommit) is not null) entry = entry with { ProofHash = null };
        await catalogue.WriteAsync(key, entry, cancellation);
    }

    // The proposer may store no part of the model, so the holders would not ask it for these files later.
    private async Task FetchCommitAsync(
        ModelContent torrent, CommitAttachment attached, IReadOnlyList<NodeId> sources, CancellationToken cancellation)
    {
        var (entry, commit) = (torrent.Entry, new ModelCommit(torrent.Entry, attached));
        // An entry can exceed its limit by one commit.
        var maxBytes = 2 * CommitAttachment.MaxTotalBytes - store.Attachments.CountBytes(entry);
        if (!await attachments.FetchAsync(entry, attached, sources, maxBytes, cancellation)
            || torrent.ForCommit(commit, store.Read(attached.ManifestHash).Bytes) is not { } content)
            throw CreateUnavailableError(entry, $"the files of {commit.ShortName} could not be fetched");
        var proof = await proofs.VerifyAsync(content, sources, store.Attachments.FindPath, false, cancellation);
        if (proof.IsRejected)
            throw new CommandException(
                ErrorCode.VerificationFailed,
                $"cannot accept {commit.ShortName}: {PlainText.Sanitise(proof.Problem)}; refuse it with " +
                $"`weightswarm proposals refuse {entry.ModelId} --reason 'contradicts its proof'`");
    }

    private async Task<IReadOnlyList<NodeId>> ListSourcesAsync(
        IReadOnlyList<CatalogueProposal> proposals, CancellationToken cancellation) =>
    [
        .. proposals.Select(proposal => proposal.Proposer)
            .Union(await swarm.GetHoldersAsync(proposals[0].Entry.ModelId, cancellation)),
    ];

    private static CommandException CreateUnavailableError(CatalogueEntry entry, string problem) => new(
        ErrorCode.NoContent,
        $"cannot accept the proposal for {entry.Model}: {problem}; is the node that proposed it online?");

    /// <summary>Rejects all proposals for a model, and publishes the reason.</summary>
    /// <exception cref="CommandException">This node may not reject them.</exception>
    public async Task RejectAsync(
        IReadOnlyList<CatalogueProposal> proposals, string reason, CancellationToken cancellation)
    {
        var entry = proposals[0].Entry;
        using var key = keys.RequireForModel(entry.Model);
        foreach (var proposal in proposals)
        {
            var now = clock.Now;
            // A rejection applies only to earlier proposals, so date it after the proposal regardless of clock skew.
            var at = now with { UnixMs = Math.Max(now.UnixMs, proposal.ProposedMs + 1) };
            await swarm.PublishAsync(key.Author.Create(
                RecordKind.Refusal, RecordBodyCodec.CreateRefusalSubject(entry.ModelId, proposal.Proposer),
                new V1.Refusal { Model = entry.Model, Reason = reason }, GossipRecordSet.ProposalTtlMs, at),
                cancellation);
        }
    }
}
