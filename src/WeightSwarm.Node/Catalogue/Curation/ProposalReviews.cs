using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Finds proposals and remembers what the owner saw of them, because a proposer can replace one between its review and
/// its acceptance. Thread-safe.
/// </summary>
public sealed class ProposalReviews(
    SwarmHandle swarm, NodeStore store, SigningKeySelector keys, ModelContentProvider contents)
{
    /// <summary>The entries that <c>proposals</c> last listed.</summary>
    public IReadOnlyList<CatalogueEntry> Listed { get; set; } = [];

    /// <summary>Returns the proposals of the model that a name or id refers to. The first is the one to use.</summary>
    /// <exception cref="CommandException">No model or several match.</exception>
    public async Task<IReadOnlyList<CatalogueProposal>> FindAsync(string model, CancellationToken cancellation)
    {
        var (name, found) = await MatchAsync(model, cancellation);
        var near = ModelNameHints.Suggest(
            model, [.. (await swarm.ListProposalsAsync(cancellation)).Select(p => p.Entry)]);
        if (name.Revision is null)
            throw new CommandException(
                ErrorCode.NoSuchProposal,
                $"there is no proposal for '{model}'; {NameSuggestions.FormatQuestion(near)}`weightswarm proposals` " +
                "lists the proposed models");

        _ = name.RequireOnlyEntry();
        return [.. found.OrderBy(p => (p.RejectionReason is not null, GetReviewed(p.Entry) != GetDigest(p.Entry)))];
    }

    /// <summary>
    /// Whether a reference that finds no model may stand for a proposal. Anyone can propose any name, so a name does
    /// only if the proposal is open and this node may accept it. An id always does.
    /// </summary>
    public async Task<bool> MayResolveAsync(string model, CancellationToken cancellation) =>
        swarm.Current is not null && (await MatchAsync(model, cancellation)).Found.Exists(proposal =>
        {
            using var key = keys.FindForModel(proposal.Entry.Model);
            var mayAccept = key is not null && proposal.RejectionReason is null;
            var isNamedById = model.Length >= ModelReferenceResolver.MinPrefixLength
                && $"{proposal.Entry.ModelId}".StartsWith(model, StringComparison.OrdinalIgnoreCase);
            return mayAccept || isNamedById;
        });

    /// <summary>Whether the owner last reviewed, or else listed, something different under this id or name.</summary>
    public bool HasChanged(CatalogueEntry entry)
    {
        List<string> seen = GetReviewed(entry) is { } reviewed ? [reviewed]
            : [.. Listed.Where(one => one.ModelId == entry.ModelId || one.Model == entry.Model).Select(GetDigest)];
        return seen.Count > 0 && !seen.Contains(GetDigest(entry));
    }

    /// <summary>Durably records a review, or forgets it once the proposal is decided.</summary>
    public void SetReviewed(CatalogueEntry entry, bool isReviewed)
    {
        foreach (var value in GetValues(entry))
            if (isReviewed || value.Get() == GetDigest(entry))
                value.Save(isReviewed ? GetDigest(entry) : null);
    }

    // Other names are dropped on acceptance, so they must not find the proposal either.
    private async Task<(ResolvedName Name, List<CatalogueProposal> Found)> MatchAsync(
        string model, CancellationToken cancellation)
    {
        var proposals = await swarm.ListProposalsAsync(cancellation);
        var entries = proposals.Select(p => p.Entry with { Aliases = ModelAliases.Create(p.Entry.Aliases.Refs, []) })
            .ToList();
        var commits = entries.ListCommits();
        // A proposal that is named like another's id must not be accepted in its place.
        if (model.Length >= ModelReferenceResolver.MinPrefixLength && model.All(char.IsAsciiHexDigit))
            commits = commits.RemoveAll(commit => commit.Model.EndsWith(model, StringComparison.OrdinalIgnoreCase));
        var name = await contents.MatchAsync(model, new(commits), cancellation);
        return (name, [.. proposals.Where((_, index) => name.Matches.Any(one => one.Entry == entries[index]))]);
    }

    private string? GetReviewed(CatalogueEntry entry) =>
        GetValues(entry).Select(value => value.Get()).FirstOrDefault(digest => digest is not null);

    // A command may omit the organisation and use any letter case.
    private StoredValue<string?>[] GetValues(CatalogueEntry entry) =>
    [
        store.Values.ReviewedProposal($"{entry.ModelId}"),
        store.Values.ReviewedProposal($"/{Path.GetFileName(entry.Model).ToLowerInvariant()}"),
    ];

    /// <summary>Returns a hash that changes with any field of a proposed entry.</summary>
    public static string GetDigest(CatalogueEntry entry) =>
        $"{Hash256.Compute(RecordBodyCodec.MapEntry(entry).ToByteArray())}";
}
