using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Adds a commit proof to a model that was catalogued without one, by an older version or while its commit was
/// unavailable. Only the entry's author can do this.
/// </summary>
internal sealed class LateProof(
    DaemonOptions options, OriginBook origins, CatalogueKeys keys, CatalogueService catalogue, ModelContents contents,
    IHeldModels held, ContentStore store, SwarmInbox inbox, Clock clock)
{
    private readonly CommitFetch _commits = new(options, origins, clock);

    /// <summary>
    /// Builds the proof for the plan's known entry from the plan's hub. The token may be empty. Returns a note for the
    /// owner, or an empty string.
    /// </summary>
    public async Task<string> AddAsync(HubPlan plan, string token, CancellationToken cancellation)
    {
        if (plan.Known is not { ProofHash: null } entry ||
            CommitCheck.CommitOf(entry.Revision) is not { } commit) return "";
        using var key = await keys.ForAsync(entry.Model, cancellation);
        if (key is null || !(await catalogue.AuthorsAsync(entry, cancellation)).Contains(key.Author.Id)) return "";
        var holders = await inbox.AskAsync(core => SourcePeers.Holders(core, entry.ModelId), cancellation);
        var (content, problem) = await contents.GetAsync(entry, holders, cancellation);
        if (content is null) return NewProof.None(problem).Note;
        var folder = Directory.CreateTempSubdirectory("weightswarm-git-").FullName;
        try
        {
            var proof = await _commits.FetchAsync(
                plan.Asked.Hub, entry.Model, token, commit, [.. content.Manifest.Files.Select(file => file.Path)],
                folder, _ => { }, cancellation);
            var kept = await Task.Run(
                () => NewProof.Keep(
                    proof, entry.Revision, content.Manifest, HeldFiles.Of(held, entry.ModelId), isHashed: false, store,
                    cancellation),
                cancellation);
            if (kept.Hash is not null)
                await catalogue.WriteAsync(key, entry with { ProofHash = kept.Hash }, cancellation);
            return kept.Note;
        }
        catch (Exception e) when (e is GitException or IOException or UnauthorizedAccessException)
        {
            return NewProof.None(e.Message).Note;
        }
    }
}
