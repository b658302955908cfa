using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>A file in a third-party torrent. The path is relative to its folder, with '/' separators.</summary>
public sealed record ThirdPartyTorrentFile(string Path, long Bytes);

/// <summary>
/// An immutable summary of a third-party .torrent (v1, v2 or hybrid), without its padding files. The name is that of
/// its folder or its only file. The project's own torrents are parsed by the stricter <see cref="Torrents.Metainfo"/>.
/// </summary>
public sealed record ThirdPartyTorrent(
    string Name, ImmutableArray<ThirdPartyTorrentFile> Files, ImmutableArray<string> Trackers)
{
    /// <summary>The torrent's v1 info-hash, v2 info-hash or both, in lower-case hex.</summary>
    public ImmutableArray<string> InfoHashes { get; init; } = [];

    /// <summary>The number of pieces; 0 if the torrent does not say.</summary>
    public int Pieces { get; init; }

    /// <summary>The URLs of its web seeds (BEP 19), which are not validated.</summary>
    public ImmutableArray<string> WebSeeds { get; init; } = [];

    /// <summary>Whether the torrent is one file without a folder.</summary>
    public bool IsSingleFile { get; init; }

    /// <summary>Parser limits for third-party torrents.</summary>
    public static BencodeLimits Limits { get; } = new(100, 10_000_000);

    /// <summary>Parses a complete .torrent.</summary>
    /// <returns>Null with a reason if it is malformed or a file would be outside its folder.</returns>
    public static ThirdPartyTorrent? Parse(ReadOnlyMemory<byte> bytes, out string reason)
    {
        var document = BencodeDocument.Parse(bytes, Limits, out reason);
        if (document is null) return null;
        reason = "it has no list of files";
        if (!document.Root.TryGet("info"u8, out var info)) return null;
        // Engines prefer the key that declares its encoding.
        if (!info.TryGet("name.utf-8"u8, out var nameNode) && !info.TryGet("name"u8, out nameNode)) return null;
        var name = ReadSegment(nameNode);
        var v1Files = new List<ThirdPartyTorrentFile>();
        var v2Files = new List<ThirdPartyTorrentFile>();
        if (info.TryGet("files"u8, out var list)) v1Files.AddRange(list.Items.Where(IsNotPadding).Select(ReadFile));
        else if (info.TryGet("length"u8, out _)) v1Files.Add(new ThirdPartyTorrentFile(name, ReadLength(info)));
        if (info.TryGet("file tree"u8, out var tree)) AddTree(v2Files, tree, "");
        // An engine may use either list, so check both.
        if (v1Files.Concat(v2Files).Select(file => file.Path).Append(name).FirstOrDefault(IsOutside) is { } path)
        {
            reason = $"its file '{path}' would be outside its folder";
            return null;
        }
        var files = v2Files.Count > 0 ? v2Files : v1Files;
        if (files.Count == 0 || files.Any(file => file.Bytes < 0)) return null;
        reason = "";
        ImmutableArray<string> hashes = v1Files.Count > 0 ? [Convert.ToHexStringLower(Sha1.Compute(info.Span))] : [];
        if (v2Files.Count > 0) hashes = hashes.Add(Hash256.Compute(info.Span).ToString());
        return new ThirdPartyTorrent(name, [.. files], ReadTrackers(document.Root))
        {
            InfoHashes = hashes,
            Pieces = CountPieces(info, v2Files),
            WebSeeds = ReadWebSeeds(document.Root),
            IsSingleFile = !info.TryGet("files"u8, out _) && files is [var only] && only.Path == name,
        };
    }

    private static int CountPieces(BencodeNode info, List<ThirdPartyTorrentFile> v2Files)
    {
        if (v2Files.Count == 0) return info.TryGet("pieces"u8, out var hashes) ? hashes.Span.Length / Sha1.Size : 0;
        if (!info.TryGet("piece length"u8, out var node) || !node.TryGetInteger(out var length) || length < 1) return 0;
        Int128 pieces = 0;
        foreach (var file in v2Files) pieces += ((Int128)file.Bytes + length - 1) / length;
        return pieces < int.MaxValue / 2 ? (int)pieces : 0;
    }

    private static bool IsOutside(string path) =>
        path.Contains('\0', StringComparison.Ordinal) || path.Split('/').Any(part => part is "" or "." or "..");

    private static bool IsNotPadding(BencodeNode file) =>
        !(file.TryGet("attr"u8, out var attributes) && attributes.Span.Contains((byte)'p'));

    internal static ThirdPartyTorrentFile ReadFile(BencodeNode file) => new(
        file.TryGet("path.utf-8"u8, out var path) || file.TryGet("path"u8, out path)
            ? string.Join('/', path.Items.Select(ReadSegment)) : "",
        ReadLength(file));

    private static void AddTree(List<ThirdPartyTorrentFile> files, BencodeNode tree, string prefix)
    {
        foreach (var (key, node) in tree.Pairs)
            if (key.IsEmpty) files.Add(new ThirdPartyTorrentFile(prefix.TrimEnd('/'), ReadLength(node)));
            else AddTree(files, node, prefix + ReadSegment(key.Span) + "/");
    }

    private static long ReadLength(BencodeNode node) =>
        node.TryGet("length"u8, out var length) && length.TryGetInteger(out var bytes) ? bytes : -1;

    private static ImmutableArray<string> ReadTrackers(BencodeNode root)
    {
        var urls = new List<string>();
        if (root.TryGet("announce"u8, out var one)) urls.Add(ReadText(one));
        if (root.TryGet("announce-list"u8, out var tiers))
            urls.AddRange(tiers.Items.SelectMany(tier => tier.Items).Select(ReadText));
        return [.. urls.Where(url => url.Length > 0).Distinct(StringComparer.Ordinal)];
    }

    private static ImmutableArray<string> ReadWebSeeds(BencodeNode root)
    {
        if (!root.TryGet("url-list"u8, out var node)) return [];
        // A single URL need not be in a list.
        var items = node.Kind == BencodeKind.List ? node.Items : [node];
        return [.. items.Select(ReadText).Where(url => url.Length > 0)];
    }

    private static string ReadText(BencodeNode node) => Encoding.UTF8.GetString(node.Span);

    private static string ReadSegment(BencodeNode node) => ReadSegment(node.Span);

    // A segment containing '/' is mapped to "..", so that the path is rejected.
    private static string ReadSegment(ReadOnlySpan<byte> bytes) =>
        bytes.Contains((byte)'/') ? ".." : Encoding.UTF8.GetString(bytes);
}
