using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>A model's signed catalogue entry, and the network that it was signed for.</summary>
public sealed record SignedCatalogueEntry(Record Record, NetworkId Network, bool IsPrivate);

/// <summary>The names and contents of the files in a model's metadata folder; see docs/spec/disk-layout.md.</summary>
public static class RecoveryMetadataFiles
{
    internal const string Torrent = DonationStructure.TorrentFile, Manifest = "manifest.pb", Entry = "entry.pb",
        Envelope = "signed-entry.pb", Network = "network-id.txt", Proof = "commit-proof.pb",
        Checksums = "SHA256SUMS", Layout = "layout.tsv", Readme = "README.txt", Commits = "commits.bin";

    /// <summary>The most bytes that are read of an entry, which lists all of a model's commits.</summary>
    internal const int MaxEntryBytes = 64 << 20;

    /// <summary>
    /// Returns the name and contents of each metadata file, most important first. The caller must delete a file whose
    /// contents are empty. Files that depend on a null argument are not listed, and so stay as they are on disk.
    /// </summary>
    public static IEnumerable<(string Name, byte[] Bytes)> Render(
        ModelContent content, ModelDiskLayout files, byte[]? torrent, byte[]? proof,
        SignedCatalogueEntry? signedEntry)
    {
        var entry = RecordBodyCodec.MapEntry(content.Entry).ToByteArray();
        // Lists of commits are merged, so without a checksum a flipped bit would add a permanent commit.
        if (!content.Entry.Commits.All.IsEmpty) yield return (Commits, [.. Hash256.Compute(entry).ToArray(), .. entry]);
        yield return (Entry, entry);
        if (torrent is not null) yield return (Torrent, torrent);
        yield return (Manifest, content.Manifest.ToBytes().ToArray());
        yield return (Checksums, RenderChecksums(content.Manifest));
        yield return (Layout, JoinLines(files.All.Select(file => FormatLayout(content.Metainfo, file))));
        yield return (Readme, Encoding.UTF8.GetBytes(RecoveryInstructions.DescribeModel(content)));
        if (proof is not null) yield return (Proof, proof);
        if (signedEntry is null) yield break;
        yield return (Envelope, Redact(signedEntry));
        yield return (Network, signedEntry.IsPrivate ? [] : JoinLines([signedEntry.Network.ToString()]));
    }

    /// <summary>Returns the name and contents of an attached commit's checksum list.</summary>
    public static (string Name, byte[] Bytes) RenderChecksums(CommitAttachment commit, Manifest manifest) =>
        (GetChecksumsName(commit), RenderChecksums(manifest));

    internal static byte[] RenderChecksums(Manifest manifest) => JoinLines(manifest.Files.Select(FormatChecksum));

    internal static string GetChecksumsName(CommitAttachment commit) =>
        DonationStructure.CommitChecksumsPrefix + commit.Revision.Replace('/', '-');

    /// <summary>Parses the contents of <see cref="Commits"/>; null if they are damaged.</summary>
    internal static CatalogueEntry? ParseCommits(byte[] bytes) =>
        bytes.Length > Hash256.Size && bytes.AsSpan().StartsWith(Hash256.Compute(bytes.AsSpan(Hash256.Size)).ToArray())
            ? RecordBodyCodec.ParseEntry(bytes.AsSpan(Hash256.Size)) : null;

    // The id of a private network is its secret, and is the hash of the founder's public key. File modes would not
    // protect either on a disk that is lent, sold or formatted with FAT.
    private static byte[] Redact(SignedCatalogueEntry signedEntry)
    {
        if (!signedEntry.IsPrivate || signedEntry.Record.Author.Hash != signedEntry.Network.Hash)
            return signedEntry.Record.Bytes.ToArray();
        var envelope = V1.Envelope.Parser.ParseFrom(signedEntry.Record.Bytes.Span);
        envelope.Author = ByteString.Empty;
        return envelope.ToByteArray();
    }

    // Model paths have no backslashes or control characters to escape. sha256sum takes "-" for standard input.
    private static string FormatChecksum(ManifestFile file) =>
        $"{file.Sha256}  {(file.Path == "-" ? "./-" : file.Path)}";

    private static string FormatLayout(Metainfo metainfo, StoredModelFile stored)
    {
        var file = stored.Pieces == 0 ? null : metainfo.Files[metainfo.GetFileIndex(stored.FirstPiece)];
        var block = file is null
            ? 0 : (stored.FirstPiece - file.FirstPiece) * metainfo.PieceLength / PieceLength.LeafBytes;
        return string.Create(
            CultureInfo.InvariantCulture, $"{block}\t../{metainfo.Name}/{stored.Path}\t{file?.Path ?? stored.Path}");
    }

    private static byte[] JoinLines(IEnumerable<string> lines) =>
        Encoding.UTF8.GetBytes(string.Join('\n', lines) + "\n");
}
