using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// Parses untrusted metainfo and stops at the first error. Validates everything before the engine sees it, because
/// libtorrent 2.0.8 reads out of bounds on a hybrid without v1 pieces (libtorrent pull request 8759).
/// </summary>
internal sealed class MetainfoParser(bool checksLayers, InfoHashes? knownHashes)
{
    // Depth: a path plus the levels around the file tree. Tokens: one per key and value of the largest model.
    internal static readonly BencodeLimits Limits = new(ModelPath.MaxSegments + 8, 6_000_000);

    // Nested folders let a small file tree expand into very long paths.
    private const long MaxPathCharacters = 32 << 20;

    private readonly List<(string Path, long Bytes, Hash256 Root)> _files = [];
    private readonly PathCollisionDetector _paths = new();
    private string _error = "";
    private string _name = "";
    private long _pieceLength;
    private long _pathCharacters;

    public static MetainfoParseResult Parse(ReadOnlyMemory<byte> bytes, bool isTrusted, InfoHashes? known = null)
    {
        if (bytes.Length > Metainfo.MaxBytes)
            return Reject($"it has {bytes.Length} bytes; {Metainfo.MaxBytes} is the limit");
        var document = BencodeDocument.Parse(isTrusted ? bytes : bytes.ToArray(), Limits, out var reason);
        if (document is null) return Reject($"it is not canonical bencoding: {reason}");
        var parser = new MetainfoParser(checksLayers: !isTrusted, known);
        return parser.Read(document.Root) is { } parsed ? new MetainfoParseResult(parsed, "") : Reject(parser._error);
    }

    private static MetainfoParseResult Reject(string reason) => new(null, $"the .torrent is invalid: {reason}");

    private Metainfo? Read(BencodeNode root)
    {
        if (root.Kind != BencodeKind.Dictionary) return Fail("it is not a dictionary");
        if (!root.TryGet("info"u8, out var info) || info.Kind != BencodeKind.Dictionary)
            return Fail("it has no info dictionary");
        if (!info.TryGet("meta version"u8, out var version))
            return Fail(
                "it is BitTorrent v1 only, which has no per-file hashes; create a hybrid torrent from the files");
        if (!version.TryGetInteger(out var number) || number != 2) return Fail("its meta version is not 2");
        if (!ReadInfo(info) || !ReadTree(info)) return null;
        var files = TorrentFileLayout.PlaceFiles(_files, _pieceLength, out var pieces);
        if (pieces is 0 or > Metainfo.MaxPieces)
            return Fail($"it has {pieces} pieces; 1 to {Metainfo.MaxPieces} are accepted");
        var layers = ReadLayers(root, files, out var layerNode);
        if (layers is null) return null;
        files = TorrentFileLayout.AddPadding(files, _pieceLength);
        return BuildMetainfo(info, layerNode, layers, files, (int)pieces);
    }

    private bool ReadInfo(BencodeNode info)
    {
        foreach (var (key, _) in info.Pairs)
            if (!IsKnownInfoKey(key.Span))
                return FailCheck(
                    $"its info dictionary has the key '{Quote(key.Span)}', which the catalogue does not allow");
        if (!info.TryGet("name"u8, out var name) || !name.TryGetString(out var utf8))
            return FailCheck("it has no name");
        _name = ModelPath.ReadSegment(utf8.Span, out var reason) ?? "";
        if (_name.Length == 0) return FailCheck($"its name {reason}");
        if (!info.TryGet("piece length"u8, out var length) || !length.TryGetInteger(out _pieceLength))
            return FailCheck("it has no piece length");
        return PieceLength.IsValid(_pieceLength) || FailCheck(
            $"its piece length is {_pieceLength}; "
                + $"powers of two from {PieceLength.LeafBytes} to {PieceLength.Max} are accepted");
    }

    private static bool IsKnownInfoKey(ReadOnlySpan<byte> key) =>
        key.SequenceEqual("file tree"u8) || key.SequenceEqual("files"u8)
            || key.SequenceEqual("meta version"u8) || key.SequenceEqual("name"u8) || key.SequenceEqual("piece length"u8)
            || key.SequenceEqual("pieces"u8);

    private bool ReadTree(BencodeNode info)
    {
        if (!info.TryGet("file tree"u8, out var tree) || tree.Kind != BencodeKind.Dictionary)
            return FailCheck("it has no 'file tree' dictionary");
        if (!ReadFolder(tree, "", 1)) return false;
        var isHybrid = info.TryGet("files"u8, out _) || info.TryGet("pieces"u8, out _);
        if (!isHybrid && _files.Count == 1 && _files[0].Path == _name)
            return FailCheck(
                $"it is a single-file torrent ('{_name}'), but a model's files must be in a folder");
        return true;
    }

    // Recursion is bounded by the bencode depth limit.
    private bool ReadFolder(BencodeNode folder, string prefix, int depth)
    {
        if (depth > ModelPath.MaxSegments) return FailCheck($"a path has more than {ModelPath.MaxSegments} segments");
        var any = false;
        foreach (var (key, node) in folder.Pairs)
        {
            any = true;
            if (ModelPath.ReadSegment(key.Span, out var reason) is not { } segment)
                return FailCheck($"a file in '{prefix}' {reason}");
            if (node.Kind != BencodeKind.Dictionary)
                return FailCheck($"'{prefix}{segment}' is neither a file nor a folder");
            var isFile = node.TryGet(""u8, out var properties);
            if (isFile && node.Pairs.Skip(1).Any())
                return FailCheck($"'{prefix}{segment}' is both a file and a folder");
            var path = prefix + segment;
            if (isFile ? !ReadFile(properties, path) : !ReadFolder(node, path + "/", depth + 1)) return false;
        }
        return any || FailCheck(prefix.Length == 0 ? "it has no files" : $"the folder '{prefix}' is empty");
    }

    private bool ReadFile(BencodeNode properties, string path)
    {
        if (ModelPath.Validate(path) is { } error) return FailCheck($"the path '{path}' {error}");
        if ((_pathCharacters += path.Length) > MaxPathCharacters)
            return FailCheck($"its paths total more than {MaxPathCharacters} characters");
        if (_files.Count == Metainfo.MaxFiles) return FailCheck($"it has more than {Metainfo.MaxFiles} files");
        if (!properties.TryGet("length"u8, out var node) || !node.TryGetInteger(out var bytes) || bytes < 0)
            return FailCheck($"'{path}' has no valid 'length' field");
        if (bytes > _pieceLength * Metainfo.MaxPieces)
            return FailCheck($"'{path}' is too large: its {bytes} bytes would need too many pieces");
        var root = default(Hash256);
        var hasRoot = properties.TryGet("pieces root"u8, out var rootNode);
        if (hasRoot && (!rootNode.TryGetString(out var hash) || !Hash256.TryRead(hash.Span, out root)))
            return FailCheck($"the pieces root of '{path}' is not 32 bytes long");
        if (hasRoot != bytes > 0)
            return FailCheck($"'{path}' has {bytes} bytes and {(hasRoot ? "a" : "no")} pieces root");
        if (properties.Pairs.Count() != (hasRoot ? 2 : 1))
            return FailCheck($"'{path}' has attributes other than 'length' and 'pieces root'");
        if (_paths.Add(path) is { } collision) return FailCheck($"the path {collision}");
        _files.Add((path, bytes, root));
        return true;
    }

    private SortedDictionary<Hash256, ReadOnlyMemory<byte>>? ReadLayers(
        BencodeNode root, IReadOnlyList<MetainfoFileEntry> files, out BencodeNode layers)
    {
        var known = new SortedDictionary<Hash256, ReadOnlyMemory<byte>>();
        if (!root.TryGet("piece layers"u8, out layers) || layers.Kind != BencodeKind.Dictionary)
            return FailLayers("it has no piece layers");
        foreach (var (key, node) in layers.Pairs)
            if (!Hash256.TryRead(key.Span, out var hash) || !node.TryGetString(out var layer)
                || !known.TryAdd(hash, layer))
                return FailLayers("an entry in 'piece layers' does not map a 32-byte root to a string");
        var verified = new SortedSet<Hash256>();
        foreach (var file in files.Where(file => file.Pieces > 1))
        {
            if (!known.TryGetValue(file.PiecesRoot, out var layer))
                return FailLayers($"'{file.Path}' has no piece layer");
            if (layer.Length != (long)file.Pieces * Hash256.Size)
                return FailLayers(
                    $"the piece layer of '{file.Path}' has {layer.Length} bytes, not {file.Pieces} hashes");
            if (!verified.Add(file.PiecesRoot) || !checksLayers) continue;
            if (MerkleTree.ComputeLargeFileRoot(layer.Span, _pieceLength) != file.PiecesRoot)
                return FailLayers($"the piece layer of '{file.Path}' does not match its pieces root");
        }
        return verified.Count == known.Count ? known : FailLayers("it has a piece layer that belongs to no file");
    }

    private Metainfo? BuildMetainfo(
        BencodeNode info, BencodeNode layerNode, SortedDictionary<Hash256, ReadOnlyMemory<byte>> layers,
        ImmutableArray<MetainfoFileEntry> files, int pieces)
    {
        var hasFiles = info.TryGet("files"u8, out var list);
        var hasPieces = info.TryGet("pieces"u8, out var node);
        if (hasFiles != hasPieces)
            return Fail(hasFiles ? "it has a v1 file list but no v1 hashes" : "it has v1 hashes but no v1 file list");
        var hashes = default(ReadOnlyMemory<byte>);
        if (hasPieces && (!node.TryGetString(out hashes) || hashes.Length != pieces * 20L))
            return Fail($"its v1 piece hashes total {hashes.Length} bytes instead of {pieces * 20L}");
        if (hasFiles)
        {
            if (V1FileListValidator.Validate(list, files, out var tailPadded) is { } error) return Fail(error);
            if (!tailPadded) files = TorrentFileLayout.RemoveTailPadding(files);
        }
        return new Metainfo(
            _name, _pieceLength, files,
            knownHashes ?? new(Hash256.Compute(info.Span), hasFiles ? [.. Sha1.Compute(info.Span)] : []),
            new MetainfoHashes(info.Memory, layerNode.Memory, hashes, layers.ToImmutableSortedDictionary()));
    }

    private SortedDictionary<Hash256, ReadOnlyMemory<byte>>? FailLayers(string error)
    {
        _error = error;
        return null;
    }

    private Metainfo? Fail(string error)
    {
        _error = error;
        return null;
    }

    private bool FailCheck(string error)
    {
        _error = error;
        return false;
    }

    private static string Quote(ReadOnlySpan<byte> key) =>
        new([.. Encoding.Latin1.GetString(key[..Math.Min(key.Length, 40)]).Select(c => char.IsAsciiLetterOrDigit(c)
            || c is ' ' or '-' or '_' or '.' ? c : '?')]);
}
