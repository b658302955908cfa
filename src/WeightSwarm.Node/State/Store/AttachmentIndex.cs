using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.State.Store;

/// <summary>A manifest, proof or file of an attached commit: its SHA-256, and the most bytes it may have.</summary>
public readonly record struct AttachedContent(Hash256 Hash, long MaxBytes);

/// <summary>Knows which contents of the store make up the commits that are attached to entries. Thread-safe.</summary>
public sealed class AttachmentIndex(ContentAddressedStore store)
{
    private readonly ConcurrentDictionary<(Hash256 Commit, Hash256 Torrent), AttachedContent[]> _files = new();

    /// <summary>
    /// Lists a commit's manifest, its proof and then its attached files. The list is lazy: the files are in it if the
    /// caller has stored the manifest by then, and the store has the entry's own.
    /// </summary>
    public IEnumerable<AttachedContent> List(CatalogueEntry entry, CommitAttachment commit)
    {
        yield return new(commit.ManifestHash, Manifest.MaxBytes);
        if (commit.ProofHash is { } proof) yield return new(proof, GitCommitProof.MaxBytes);
        foreach (var file in FindFiles(entry, commit) ?? []) yield return file;
    }

    /// <summary>Lists what the store has of an entry's attachments, the latest commit's first.</summary>
    public IEnumerable<Hash256> ListStored(CatalogueEntry entry) => entry.Attachments.Reverse()
        .SelectMany(commit => List(entry, commit)).Select(content => content.Hash).Distinct().Where(IsStored);

    /// <summary>Returns the total size of <see cref="ListStored"/>, in bytes.</summary>
    public long CountBytes(CatalogueEntry entry) => ListStored(entry).Sum(hash => store.GetSize(hash) ?? 0);

    /// <summary>Whether the store has a commit's manifest and files. A commit restores without its proof.</summary>
    public bool IsComplete(CatalogueEntry entry, CommitAttachment commit) =>
        IsStored(commit.ManifestHash) && FindFiles(entry, commit)?.All(file => IsStored(file.Hash)) == true;

    /// <summary>Counts an entry's incomplete commits, and the proofs of its commits that the store lacks.</summary>
    public int CountMissing(CatalogueEntry entry) => entry.Attachments.Count(commit => !IsComplete(entry, commit))
        + entry.Attachments.Count(commit => !HasProof(commit));

    /// <summary>Whether the store has a commit's proof, or the commit has none.</summary>
    internal bool HasProof(CommitAttachment commit) => commit.ProofHash is not { } proof || IsStored(proof);

    /// <summary>Whether an entry's commits are known to depend on any of the contents. Touches no disk.</summary>
    internal bool UsesAny(CatalogueEntry entry, IReadOnlySet<Hash256> contents)
    {
        return contents.Contains(entry.ManifestHash) || entry.Attachments.Any(Uses);

        bool Uses(CommitAttachment commit) => contents.Contains(commit.ManifestHash)
            || (commit.ProofHash is { } proof && contents.Contains(proof))
            || _files.GetValueOrDefault((commit.ManifestHash, entry.ManifestHash), [])
                .Any(file => contents.Contains(file.Hash));
    }

    /// <summary>Reads a commit's manifest; null if it is invalid, or it or the entry's own is not stored.</summary>
    public Manifest? ReadManifest(CatalogueEntry entry, CommitAttachment commit) => Read(entry, commit).Commit;

    /// <summary>Returns the local path of a file in the store; null if it is not there.</summary>
    public string? FindPath(ManifestFile file) => IsStored(file.Sha256) ? store.GetPath(file.Sha256) : null;

    private bool IsStored(Hash256 hash) => store.GetSize(hash) is not null;

    /// <summary>
    /// Lists a commit's attached files; null without its manifests. The smallest come first, so that a reader of the
    /// configuration does not wait for the tokenizer.
    /// </summary>
    internal AttachedContent[]? FindFiles(CatalogueEntry entry, CommitAttachment commit)
    {
        var key = (commit.ManifestHash, entry.ManifestHash);
        if (_files.TryGetValue(key, out var known)) return known;
        if (Read(entry, commit) is not ({ } manifest, { } torrent)) return null;
        return _files[key] =
            [.. CommitAttachment.ListFiles(manifest, torrent).OrderBy(one => one.Bytes)
                .Select(one => new AttachedContent(one.Sha256, one.Bytes))];
    }

    private (Manifest? Commit, Manifest? Torrent) Read(CatalogueEntry entry, CommitAttachment commit)
    {
        if (!IsStored(commit.ManifestHash) || store.Read(commit.ManifestHash).Bytes is not { } bytes
            || Manifest.Parse(store.Read(entry.ManifestHash).Bytes).Manifest is not { } torrent) return default;
        return (commit.ParseManifest(bytes, torrent), torrent);
    }
}
