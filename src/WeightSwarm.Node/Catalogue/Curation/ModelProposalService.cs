using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Reviews proposals: requests to add a model to the catalogue, made by members that may not add it themselves.
/// </summary>
internal sealed class ModelProposalService(
    SigningKeySelector keys, CatalogueService catalogue, SwarmHandle swarm, ModelContentProvider contents,
    CommitProofProvider proofs, Clock clock)
{
    /// <summary>Accepts a proposal: checks the model's manifest and .torrent, and catalogues it.</summary>
    /// <exception cref="CommandException">There is no such proposal, this node may not accept it, the model exceeds
    /// this curator's size budget, or its metadata is unavailable or does not match.</exception>
    public async Task AcceptAsync(string model, int copies, CancellationToken cancellation)
    {
        var proposals = await FindAsync(model, cancellation);
        var entry = proposals[0].Entry;
        if (copies > 0) entry = entry with { Copies = copies };
        // The curator reviews only the model's own name, and a time in the future would fix a branch for ever.
        var seen = entry.Aliases.WithTimes(one => Math.Min(one.SeenMs, clock.Now.UnixMs));
        entry = entry with { Aliases = ModelAliases.Create(seen.Refs, [], seen.IsOffMain, [], seen.Torrents) };
        using var key = keys.RequireForModel(entry.Model);
        await catalogue.CheckBudgetAsync(key, entry, cancellation);
        var proposers = proposals.Select(p => p.Proposer).ToList();
        var (content, problem) = await contents.GetAsync(entry, proposers, cancellation);
        if (content is null)
            throw new CommandException(
                CommandExitCode.Incomplete, "no-content",
                $"cannot accept the proposal for {entry.Model}: {problem}; is the node that proposed it online?");
        await proofs.GetAsync(content, proposers, cancellation);
        // An invalid commit proof is no reason to reject the model.
        if (proofs.FindRejection(entry) is not null) entry = entry with { ProofHash = null };
        await catalogue.WriteAsync(key, entry, cancellation);
    }

    /// <summary>Rejects all proposals for a model, and publishes the reason.</summary>
    /// <exception cref="CommandException">The proposal does not exist, or this node may not reject it.</exception>
    public async Task RejectAsync(string model, string reason, CancellationToken cancellation)
    {
        var proposals = await FindAsync(model, cancellation);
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

    private async Task<IReadOnlyList<CatalogueProposal>> FindAsync(string model, CancellationToken cancellation)
    {
        var proposals = await swarm.ListProposalsAsync(cancellation);
        List<CatalogueEntry> entries = [.. proposals.Select(p => p.Entry)];
        var matches = ModelReferenceResolver.Find(model, entries);
        var found = proposals.Where(p => matches.Contains(p.Entry)).ToList();
        var near = ModelReferenceResolver.Suggest(model, entries);
        if (found.Count == 0)
            throw new CommandException(
                CommandExitCode.NotFound, "no-such-proposal",
                $"there is no proposal for '{model}'; {NameSuggestions.FormatQuestion(near)}`weightswarm proposals` " +
                "lists the proposed models");
        List<CatalogueEntry> distinct = [.. found.Select(p => p.Entry).DistinctBy(entry => entry.ModelId)];
        if (distinct.Count == 1) return found;
        throw new CommandException(
            CommandExitCode.Usage, "ambiguous",
            $"'{model}' is ambiguous; specify one of " +
            $"{string.Join(", ", ModelReferenceResolver.FormatDistinctNames(distinct))}");
    }
}
