using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Handles proposals: a node without a curator's key proposes a model, and a curator accepts or rejects it.
/// </summary>
internal sealed class ProposalService(
    CatalogueKeys keys, CatalogueService catalogue, OfferQueue offers,
    SwarmInbox inbox, ModelContents contents, CommitProofs proofs, Clock clock)
{
    /// <summary>Queues a proposal for a local model. The caller holds <see cref="NetworkService.LockAsync"/>.</summary>
    public async Task ProposeAsync(Entry entry, CancellationToken cancellation) => await offers.AddAsync(
        await inbox.AskNetworkAsync(core => OfferPlan.CreateOverriding(core, [entry], clock.Now.UnixMs), cancellation),
        cancellation);

    /// <summary>Checks that another proposal would be within the limit, before a model is downloaded or read.</summary>
    /// <exception cref="ControlException">This node has the maximum number of open proposals.</exception>
    public async Task RefuseTooManyAsync(CancellationToken cancellation)
    {
        var open = await inbox.AskNetworkAsync(
            core => core.Proposals.Count(p => p.Proposer == core.Self && p.Refusal is null), cancellation);
        if (open >= Proposal.MaxOfOne)
            throw new ControlException(
                ControlExit.Refused, "too-many-proposals",
                $"this node has {open} proposals that no curator has accepted yet, and the limit is " +
                $"{Proposal.MaxOfOne}: wait until some are accepted (`weightswarm proposals` lists them)");
    }

    /// <summary>Catalogues a proposed model after checking the proposer's manifest and .torrent.</summary>
    /// <exception cref="ControlException">The proposal does not exist, this node may not accept it, it exceeds the
    /// budget, or its content is unavailable or does not match.</exception>
    public async Task AcceptAsync(string model, int copies, CancellationToken cancellation)
    {
        var proposals = await FindAsync(model, cancellation);
        var entry = proposals[0].Entry;
        if (copies > 0) entry = entry with { Copies = copies };
        using var key = await keys.ForAsync(entry.Model, cancellation) ?? throw CatalogueService.NoCurator(entry.Model);
        await catalogue.RefuseOverBudgetAsync(key, entry, cancellation);
        var proposers = proposals.Select(p => p.Proposer).ToList();
        var (content, problem) = await contents.GetAsync(entry, proposers, cancellation);
        if (content is null)
            throw new ControlException(
                ControlExit.Incomplete, "no-content",
                $"cannot accept {entry.Model}: {problem}; is the node that proposed it online?");
        await proofs.GetAsync(content, proposers, cancellation);
        // An invalid commit proof is no reason to reject the model.
        if (proofs.RefusalOf(entry) is not null) entry = entry with { ProofHash = null };
        await catalogue.WriteAsync(key, entry, cancellation);
    }

    /// <summary>Rejects a proposed model and publishes the reason for its proposers.</summary>
    /// <exception cref="ControlException">The proposal does not exist, or this node may not reject it.</exception>
    public async Task RefuseAsync(string model, string reason, CancellationToken cancellation)
    {
        var proposals = await FindAsync(model, cancellation);
        var entry = proposals[0].Entry;
        using var key = await keys.ForAsync(entry.Model, cancellation) ?? throw CatalogueService.NoCurator(entry.Model);
        foreach (var proposal in proposals)
        {
            var now = clock.Now;
            // A rejection applies only to earlier proposals, so date it after the proposal regardless of clock skew.
            var at = now with { UnixMs = Math.Max(now.UnixMs, proposal.ProposedMs + 1) };
            await inbox.PublishAsync(key.Author.Make(
                RecordKind.Refusal, RecordBodies.RefusalSubject(entry.ModelId, proposal.Proposer),
                new V1.Refusal { Model = entry.Model, Reason = reason }, RecordSet.ProposalTtlMs, at), cancellation);
        }
    }

    private async Task<IReadOnlyList<Proposal>> FindAsync(string model, CancellationToken cancellation)
    {
        var (found, near) = await inbox.AskAsync(
            core =>
            {
                var proposals = core?.Proposals ?? throw SwarmInbox.NoNetwork();
                List<Entry> entries = [.. proposals.Select(p => p.Entry)];
                var meant = ModelSearch.Find(model, entries);
                return (proposals.Where(p => meant.Contains(p.Entry)).ToList(), ModelSearch.Near(model, entries));
            }, cancellation);
        if (found.Count == 0)
            throw new ControlException(
                ControlExit.NotFound, "no-such-proposal",
                $"there is no proposal for '{model}'; {Nearness.Question(near)}`weightswarm proposals` lists the " +
                $"proposed models");
        List<Entry> different = [.. found.Select(p => p.Entry).DistinctBy(entry => entry.ModelId)];
        if (different.Count == 1) return found;
        throw new ControlException(
            ControlExit.Usage, "ambiguous",
            $"'{model}' is ambiguous; specify one of {string.Join(", ", ModelSearch.Apart(different))}");
    }
}
