using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Reviews proposals: requests to add a model to the catalogue, made by members that may not add it themselves.
/// </summary>
public sealed class ModelProposalService(
    SigningKeySelector keys, CatalogueService catalogue, SwarmHandle swarm, ModelContentProvider contents,
    CommitProofProvider proofs, Clock clock)
{
    /// <summary>Catalogues the first of a model's proposals, after checking its manifest and .torrent.</summary>
    /// <exception cref="CommandException">This node may not accept it, the model exceeds this curator's size budget, or
    /// its metadata is unavailable or does not match.</exception>
    public async Task AcceptAsync(
        IReadOnlyList<CatalogueProposal> proposals, int copies, CancellationToken cancellation)
    {
        var entry = proposals[0].Entry;
        using var key = keys.RequireForModel(entry.Model);
        await catalogue.CheckBudgetAsync(entry.Model, entry.Bytes, cancellation);
        var proposers = proposals.Select(p => p.Proposer).ToList();
        var (content, problem) = await contents.GetAsync(entry, proposers, cancellation);
        if (content is null)
            throw new CommandException(
                CommandExitCode.Incomplete, ErrorCode.NoContent,
                $"cannot accept the proposal for {entry.Model}: {problem}; is the node that proposed it online?");
        entry = proposals[0].ToAcceptedEntry(clock.Now.UnixMs, content.Manifest);
        if (copies > 0) entry = entry with { Copies = copies };
        await proofs.GetAsync(content, proposers, cancellation);
        // An invalid commit proof is no reason to reject the model.
        if (proofs.FindRejection(entry) is not null) entry = entry with { ProofHash = null };
        await catalogue.WriteAsync(key, entry, cancellation);
    }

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
