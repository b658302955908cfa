using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>The metadata a node needs to store or restore a model, already checked for consistency.</summary>
public sealed record ModelContent(CatalogueEntry Entry, Manifest Manifest, Metainfo Metainfo)
{
    private CommitAttachment? Attachment { get; init; }

    /// <summary>The commit that this metadata was loaded for.</summary>
    public ModelCommit Commit => new(Entry, Attachment);

    /// <summary>The files of <see cref="Commit"/>: the torrent's, unless attached.</summary>
    public Manifest CommitManifest { get => field ?? Manifest; private init; }

    /// <summary>Returns the metadata of one of this model's attached commits; null if its manifest is bad.</summary>
    public ModelContent? ForCommit(ModelCommit commit, byte[]? manifest) =>
        manifest is not null && commit.Attachment!.ParseManifest(manifest, Manifest) is { } files
            ? this with { Entry = commit.Entry, Attachment = commit.Attachment, CommitManifest = files } : null;

    /// <summary>Returns the metadata of the torrent's own commit.</summary>
    public ModelContent ForFirstCommit() => Attachment is null ? this : new(Entry, Manifest, Metainfo);

    /// <summary>Returns the slices that have data of any of the torrent's files at these paths.</summary>
    public SliceSet GetSlices(IEnumerable<string> paths) => SliceSet.Create(
        Metainfo.Files.IntersectBy(paths, file => file.Path, StringComparer.Ordinal).Where(file => file.Bytes > 0)
            .SelectMany(file => Entry.GetSlices(file.FirstPiece, file.Pieces)).Distinct());

    /// <summary>Selects those of the torrent's files that have data in any of the slices.</summary>
    public ImmutableArray<ManifestFile> SelectFilesIn(SliceSet slices, ImmutableArray<ManifestFile> files)
    {
        var paths = Metainfo.Files
            .Where(file => file.Bytes > 0 && Entry.GetSlices(file.FirstPiece, file.Pieces).Any(slices.Contains))
            .Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
        return files.RemoveAll(file => !paths.Contains(file.Path));
    }

    /// <summary>Returns a copy for long-term use, which leaves the piece hashes on disk to save memory.</summary>
    internal ModelContent Detach(ContentAddressedStore store) =>
        Metainfo.HasHashes ? this with { Metainfo = store.Metainfos.Detach(Metainfo, Entry.MetainfoHash) } : this;
}

/// <summary>Gets a catalogue entry's manifest and .torrent, locally or from peers, and cross-checks them.</summary>
public sealed class ModelContentProvider(PeerMetadataFetcher fetcher, SwarmHandle swarm)
{
    private const long MaxManifestBytes = 64L << 20;

    /// <summary>Gets a model's metadata from this node or its online holders; null and the reason on failure.</summary>
    public async Task<(ModelContent? Content, string Problem)> GetAsync(
        CatalogueEntry entry, CancellationToken cancellation) =>
        await GetAsync(entry, await swarm.GetHoldersAsync(entry.ModelId, cancellation), cancellation);

    /// <summary>Returns a model's validated manifest and .torrent, or null and the reason for the failure.</summary>
    public async Task<(ModelContent? Content, string Problem)> GetAsync(
        CatalogueEntry entry, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var manifestBytes = await fetcher.GetAsync(entry.ManifestHash, MaxManifestBytes, holders, cancellation);
        if (manifestBytes is null) return (null, $"no reachable node has the manifest {entry.ManifestHash}");
        var torrentBytes = await fetcher.GetAsync(entry.MetainfoHash, entry.MetainfoBytes, holders, cancellation);
        if (torrentBytes is null) return (null, $"no reachable node has the .torrent {entry.MetainfoHash}");
        return Check(entry, manifestBytes, torrentBytes);
    }

    /// <summary>Gets a commit's metadata from this node or online holders; null and the reason on failure.</summary>
    public async Task<(ModelContent? Content, string Problem)> GetAsync(
        ModelCommit commit, CancellationToken cancellation) =>
        await GetAsync(commit, await swarm.GetHoldersAsync(commit.ModelId, cancellation), cancellation);

    /// <summary>Returns a model's metadata with a commit's manifest, or null and the reason for the failure.</summary>
    public async Task<(ModelContent? Content, string Problem)> GetAsync(
        ModelCommit commit, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var stored = await GetAsync(commit.Entry, holders, cancellation);
        if (stored.Content is null || !commit.IsAttached) return stored;
        var listed = await fetcher.GetAsync(commit.ManifestHash, MaxManifestBytes, holders, cancellation);
        return stored.Content.ForCommit(commit, listed) is { } content ? (content, "")
            : (null, $"no reachable node has a valid file list of the commit {commit.Revision}");
    }

    /// <summary>Resolves a name, with file lists from this node or its peers.</summary>
    public Task<ResolvedName> ResolveAsync(
        string text, NameScope scope, CancellationToken cancellation, params ImmutableArray<FileGlob> globs) =>
        NameLookup.ResolveAsync(text, scope, globs, async commit =>
        {
            var (content, problem) = await GetAsync(commit, cancellation);
            return (content?.CommitManifest, problem);
        });

    /// <summary>Like <see cref="ResolveAsync"/>, but fetches nothing unless the matches depend on it.</summary>
    public async Task<ResolvedName> MatchAsync(string text, NameScope scope, CancellationToken cancellation) =>
        ModelReferenceResolver.Resolve(text, scope) is { MatchesByFiles: false } name
            ? name : await ResolveAsync(text, scope, cancellation);

    /// <summary>
    /// Saves a model's commit proof on this node. Does nothing if no reachable node has an authentic one of at most
    /// <paramref name="maxBytes"/>.
    /// </summary>
    internal async Task SaveProofAsync(
        CatalogueEntry entry, Manifest manifest, long maxBytes, CancellationToken cancellation)
    {
        if (entry.ProofHash is not { } hash) return;
        var holders = await swarm.GetHoldersAsync(entry.ModelId, cancellation);
        await fetcher.GetAsync(hash, maxBytes, holders, cancellation, IsAuthentic);

        bool IsAuthentic(byte[] bytes) => GitCommitProof.Parse(bytes) is { } proof
            && GitCommitProofVerifier.Match(proof, entry.Revision, manifest) is (not null, _);
    }

    /// <summary>Reads a model's manifest and .torrent locally only; returns null and the reason on failure.</summary>
    public static (ModelContent? Content, string Problem) Read(
        ContentAddressedStore store, CatalogueEntry entry) =>
        store.Read(entry.ManifestHash).Bytes is { } manifest && store.Read(entry.MetainfoHash).Bytes is { } torrent
            ? Check(entry, manifest, torrent) : (null, "its manifest or .torrent is not on this node");

    /// <summary>
    /// Reads the manifest and .torrent of a model that this node already uses. Much faster than <see cref="Read"/>, and
    /// does not keep the piece hashes in memory.
    /// </summary>
    internal static (ModelContent? Content, string Problem) ReadKnown(
        ContentAddressedStore store, CatalogueEntry entry) =>
        store.Metainfos.ReadDetached(entry.MetainfoHash) is { } metainfo
        && store.Read(entry.ManifestHash).Bytes is { } manifest
            ? Check(entry, manifest, metainfo) : Read(store, entry);

    /// <summary>Parses and cross-checks the metadata; returns null and the reason on any mismatch.</summary>
    public static (ModelContent? Content, string Problem) Check(
        CatalogueEntry entry, byte[] manifestBytes, byte[] torrentBytes)
    {
        var parsed = Metainfo.Parse(torrentBytes);
        return parsed.Metainfo is { } metainfo ? Check(entry, manifestBytes, metainfo)
            : (null, $"the .torrent of {entry.Model} is invalid: {PlainText.Sanitise(parsed.Reason)}");
    }

    private static (ModelContent? Content, string Problem) Check(
        CatalogueEntry entry, byte[] manifestBytes, Metainfo metainfo)
    {
        var read = Manifest.Parse(manifestBytes);
        if (read.Manifest is not { } manifest)
            return (null, $"the manifest of {entry.Model} is invalid: {PlainText.Sanitise(read.Reason)}");
        return CatalogueEntryValidator.Validate(entry, metainfo, manifest) is { } fault
            ? (null, $"the metadata fetched for {entry.Model} is invalid: {PlainText.Sanitise(fault)}")
            : (new ModelContent(entry, manifest, metainfo), "");
    }
}
