using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>What a node must have of a model before it can hold or restore any of it. Checked against each
/// other.</summary>
/// <param name="Entry">The catalogue entry.</param>
/// <param name="Manifest">Every file's path, size, SHA-256 and pieces root.</param>
/// <param name="Metainfo">The parsed .torrent.</param>
internal sealed record ModelContent(Entry Entry, Manifest Manifest, Metainfo Metainfo);

/// <summary>Gets the manifest and the .torrent of an entry, from this node or its peers, and checks that all three
/// agree.</summary>
internal sealed class ModelContents(ContentFetcher fetcher)
{
    private const long MaxManifestBytes = 64L << 20;

    /// <summary>The content, or null and why not in words.</summary>
    public async Task<(ModelContent? Content, string Problem)> GetAsync(
        Entry entry, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var manifestBytes = await fetcher.GetAsync(entry.ManifestHash, MaxManifestBytes, holders, cancellation);
        if (manifestBytes is null) return (null, $"no reachable peer has the manifest {entry.ManifestHash}");
        var torrentBytes = await fetcher.GetAsync(entry.MetainfoHash, entry.MetainfoBytes, holders, cancellation);
        if (torrentBytes is null) return (null, $"no reachable peer has the .torrent {entry.MetainfoHash}");
        return Check(entry, manifestBytes, torrentBytes);
    }

    /// <summary>Reads the content from this node's store only; null and the reason on failure.</summary>
    internal static (ModelContent? Content, string Problem) Read(ContentStore store, Entry entry) =>
        store.Read(entry.ManifestHash).Bytes is { } manifest && store.Read(entry.MetainfoHash).Bytes is { } torrent
            ? Check(entry, manifest, torrent) : (null, "its manifest or .torrent is not on this node");

    /// <summary>Parses and compares; null and the reason when anything disagrees.</summary>
    public static (ModelContent? Content, string Problem) Check(Entry entry, byte[] manifestBytes, byte[] torrentBytes)
    {
        var parsed = Metainfo.Parse(torrentBytes);
        if (parsed.Metainfo is not { } metainfo) return (null,
            $"the .torrent of {entry.Model} is refused: {parsed.Reason}");
        var read = Manifest.Parse(manifestBytes);
        if (read.Manifest is not { } manifest) return (null,
            $"the manifest of {entry.Model} is refused: {read.Reason}");
        return EntryCheck.Fault(entry, metainfo, manifest) is { } fault
            ? (null, $"what was fetched of {entry.Model} is refused: {fault}")
            : (new ModelContent(entry, manifest, metainfo), "");
    }
}
