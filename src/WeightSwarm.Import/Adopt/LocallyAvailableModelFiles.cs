using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// The files of a catalogued model that are present locally, judging by names, sizes and known hashes. They are keyed
/// by their path in the catalogued model; empty files are excluded.
/// </summary>
internal sealed record LocallyAvailableModelFiles(
    ModelContent Content, ImmutableSortedDictionary<string, DiscoveredModelFile> Files)
{
    public CatalogueEntry Entry => Content.Entry;

    public long Bytes { get; } = Files.Values.Sum(file => file.Bytes);

    public bool IsComplete => Bytes == Entry.Bytes;

    /// <summary>
    /// Whether the catalogued model includes every file of the given local model. A commit of the same repository is
    /// matched by its weights, unless the local one is whole and so can be preserved too.
    /// </summary>
    public bool Covers(DiscoveredModel model)
    {
        var (commit, entryCommit) =
            (GitCommitProofVerifier.GetCommitId(model.Revision), GitCommitProofVerifier.GetCommitId(Entry.Revision));
        var isOtherCommit = commit is not null && entryCommit is not null && commit != entryCommit;
        if (isOtherCommit && model.IsCompleteCommit && !IsComplete) return false;
        // A fine-tune has the same paths and sizes as its base model, as do many later revisions.
        var needsHashes = isOtherCommit
            || (model.Name.Length > 0 && !model.Name.Equals(Entry.Model, StringComparison.OrdinalIgnoreCase));
        // Ollama adds its own template and parameters to the GGUF files of a Hugging Face model.
        var skipsOllamasFiles = model.OllamaName.Length > 0 && Entry.Source.Length == 0;
        var hashes = Files.Values.Select(file => file.Sha256).ToHashSet(StringComparer.Ordinal);
        var isJudgedByWeights = entryCommit is not null && model.OllamaName.Length == 0
            && model.Name.Equals(Entry.Model, StringComparison.OrdinalIgnoreCase)
            && !(isOtherCommit && model.IsCompleteCommit)
            && model.Files.Where(file => file.IsWeights).ToList() is [_, ..] weights
            && (commit == entryCommit || weights.TrueForAll(file => file.Sha256.Length > 0));
        var paths = Content.Manifest.Files.Select(file => file.Path).ToHashSet();
        // A small file that a selection lacks, such as the tokenizer, is not preserved yet.
        bool MayDiffer(DiscoveredModelFile file) => isJudgedByWeights && !file.IsWeights
            && (paths.Contains(file.Path) || Entry.Completeness == ModelFileSetCompleteness.Commit);
        return Files.Count > 0 && model.Files.Where(file => file.Bytes > 0 && !MayDiffer(file))
            .Where(file => !skipsOllamasFiles || !OllamaCacheReader.IsMetadata(file))
            .All(file => file.Sha256.Length == 0 ? !needsHashes && Files.ContainsKey(file.Path)
                : isOtherCommit ? Files.GetValueOrDefault(file.Path)?.Sha256 == file.Sha256
                : hashes.Contains(file.Sha256));
    }

    /// <summary>Returns the model slices that lie entirely within the local files and the fetched ones.</summary>
    public SliceSet GetSlices(params IEnumerable<ManifestFile> fetched) =>
        GetSlicesWithin(Files.Keys.Concat(fetched.Select(file => file.Path)));

    /// <summary>Returns the model slices that lie entirely within the files at these paths.</summary>
    public SliceSet GetSlicesWithin(IEnumerable<string> paths) =>
        SliceSet.All(Entry.Slices).Except(Content.GetSlices(Content.Manifest.Files.Select(f => f.Path).Except(paths)));

    /// <summary>
    /// Lists the missing files that are worth fetching, so that the local files complete more slices. They are never
    /// weights, and have the limits of attached files, because they are kept in the state folder too.
    /// </summary>
    public ImmutableArray<ManifestFile> ListFilesToFetch()
    {
        var missing = Content.Manifest.Files.RemoveAll(file => Files.ContainsKey(file.Path));
        var small = missing.RemoveAll(file => file.Bytes > CommitAttachment.MaxFileBytes
            || (file.Bytes > 0 && WeightFiles.IsWeights(file.Path, file.Bytes)));
        if (small.Length == missing.Length && AreSmall(small)) return small;

        // The copy stays partial, so only the files that share a slice with local ones are of use.
        var completable = GetSlices(small);
        var wanted = Content.GetSlices(Files.Keys).Slices.Where(completable.Contains);
        var useful = Content.SelectFilesIn(SliceSet.Create(wanted), small);
        return AreSmall(useful) ? useful : [];

        static bool AreSmall(ImmutableArray<ManifestFile> files) =>
            CommitAttachment.AreSmall([.. files.Select(file => file.Bytes)]);
    }

    /// <summary>Whether some local data is in a lost slice that is not among those that can be shared.</summary>
    public bool WouldStayLost(SliceSet shared, SliceSet lost) =>
        Content.GetSlices(Files.Keys).Except(shared).Slices.Any(lost.Contains);

    /// <summary>Matches files by SHA-256 if the tool that saved them recorded it, else by path and size.</summary>
    public static LocallyAvailableModelFiles Compute(ModelContent content, DiscoveredModel model)
    {
        var byHash = model.Files.Where(file => file.Sha256.Length > 0).ToLookup(file => file.Sha256);
        var byPath = model.Files.Where(file => file.Sha256.Length == 0)
            .ToDictionary(file => file.Path, StringComparer.Ordinal);
        var files = ImmutableSortedDictionary.CreateBuilder<string, DiscoveredModelFile>(StringComparer.Ordinal);
        foreach (var file in content.Manifest.Files.Where(file => file.Bytes > 0))
        {
            var local = byHash[file.Sha256.ToString()].OrderByDescending(same => same.Path == file.Path)
                .FirstOrDefault()
                ?? byPath.GetValueOrDefault(file.Path);
            if (local?.Bytes == file.Bytes) files[file.Path] = local;
        }
        return new LocallyAvailableModelFiles(content, files.ToImmutable());
    }
}
