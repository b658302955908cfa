using Google.Protobuf;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// One file of a model. <c>Path</c> is relative, with '/' separators (see <see cref="ModelPath"/>). <c>PiecesRoot</c>
/// is the file's BEP 52 root, or zero for an empty file.
/// </summary>
public sealed record ManifestFile(string Path, long Bytes, Hash256 Sha256, Hash256 PiecesRoot);

/// <summary>A parsed manifest with an empty reason, or null with the reason it was rejected.</summary>
public sealed record ManifestParseResult(Manifest? Manifest, string Reason);

/// <summary>
/// The immutable list of a model's files, sorted by path, with the sizes and hashes needed to verify them. The
/// serialisation is canonical, so the same files always give the same hash.
/// </summary>
public sealed class Manifest
{
    /// <summary>Maximum size of a serialised manifest, in bytes.</summary>
    public const int MaxBytes = 64 << 20;

    private const uint FilesTag = 10;

    private readonly byte[] _bytes;

    private Manifest(ImmutableArray<ManifestFile> files, byte[] bytes)
    {
        Files = files;
        _bytes = bytes;
        Hash = Hash256.Compute(bytes);
    }

    /// <summary>The model's files, sorted by path as in its torrent.</summary>
    public ImmutableArray<ManifestFile> Files { get; }

    /// <summary>SHA-256 of <see cref="ToBytes"/>, as recorded in the catalogue entry.</summary>
    public Hash256 Hash { get; }

    /// <summary>Total size of all files.</summary>
    public long Bytes => Files.Sum(file => file.Bytes);

    /// <summary>Returns the serialised weightswarm.v1.Manifest, as served to peers.</summary>
    public ReadOnlyMemory<byte> ToBytes() => _bytes;

    /// <summary>Creates a manifest from metainfo and the SHA-256 of each of its files, in the same order.</summary>
    /// <exception cref="ArgumentException">The number of hashes differs from the number of files.</exception>
    public static Manifest Create(Metainfo metainfo, IReadOnlyList<Hash256> sha256)
    {
        if (sha256.Count != metainfo.Files.Length)
            throw new ArgumentException($"{sha256.Count} hashes for {metainfo.Files.Length} files", nameof(sha256));
        var files = metainfo.Files.Select((f, i) => new ManifestFile(f.Path, f.Bytes, sha256[i], f.PiecesRoot));
        return Create([.. files]);
    }

    /// <summary>Creates the manifest of files that have no torrent. Their paths must be valid and distinct.</summary>
    public static Manifest FromFiles(IEnumerable<ManifestFile> files) =>
        Create([.. files.OrderBy(file => file.Path, Comparer<string>.Create(ModelPath.Compare))]);

    /// <summary>Parses and validates an untrusted manifest of at most <see cref="MaxBytes"/>.</summary>
    public static ManifestParseResult Parse(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length > MaxBytes) return Reject($"it has {bytes.Length} bytes; {MaxBytes} is the limit");
        try
        {
            var files = ReadFiles(bytes, out var reason);
            if (files is null) return Reject(reason);
            var manifest = Create(files.Value);
            return manifest._bytes.AsSpan().SequenceEqual(bytes.Span)
                ? new ManifestParseResult(manifest, "")
                : Reject("it is not in canonical form");
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return Reject(e.Message);
        }
    }

    /// <summary>Returns null if paths, sizes and pieces roots match the metainfo, otherwise the difference.</summary>
    public string? FindMismatch(Metainfo metainfo)
    {
        if (metainfo.Files.Length != Files.Length)
            return $"the manifest has {Files.Length} files, but the .torrent has {metainfo.Files.Length}";
        for (var i = 0; i < Files.Length; i++)
        {
            var (ours, theirs) = (Files[i], metainfo.Files[i]);
            if (ours.Path != theirs.Path)
                return $"the manifest has '{ours.Path}' where the .torrent has '{theirs.Path}'";
            if (ours.Bytes != theirs.Bytes)
                return $"'{ours.Path}' has {ours.Bytes} bytes in the manifest and {theirs.Bytes} in the .torrent";
            if (ours.PiecesRoot != theirs.PiecesRoot)
                return $"'{ours.Path}' has different pieces roots in the manifest and the .torrent";
        }
        return null;
    }

    private static Manifest Create(ImmutableArray<ManifestFile> files)
    {
        var message = new V1.Manifest();
        message.Files.AddRange(files.Select(ToMessage));
        return new Manifest(files, message.ToByteArray());
    }

    private static V1.ManifestFile ToMessage(ManifestFile file) => new()
    {
        Path = file.Path,
        Bytes = (ulong)file.Bytes,
        Sha256 = ByteString.CopyFrom(file.Sha256.ToArray()),
        PiecesRoot = file.Bytes == 0 ? ByteString.Empty : ByteString.CopyFrom(file.PiecesRoot.ToArray()),
    };

    // Validates one file at a time, so that a small hostile input cannot expand into a long list of objects.
    private static ImmutableArray<ManifestFile>? ReadFiles(ReadOnlyMemory<byte> bytes, out string reason)
    {
        var input = new CodedInputStream(bytes.ToArray());
        var parser = V1.ManifestFile.Parser.WithDiscardUnknownFields(true);
        var files = ImmutableArray.CreateBuilder<ManifestFile>();
        var paths = new PathCollisionDetector();
        reason = "it has no files";
        while (!input.IsAtEnd)
        {
            if (input.ReadTag() != FilesTag) reason = "it has an unknown field";
            else if (files.Count == Metainfo.MaxFiles) reason = $"it has more than {Metainfo.MaxFiles} files";
            else reason = ReadFile(parser.ParseFrom(input.ReadBytes()), files, paths) ?? "";
            if (reason.Length > 0) return null;
        }
        return files.Count == 0 ? null : files.DrainToImmutable();
    }

    private static string? ReadFile(
        V1.ManifestFile file, ImmutableArray<ManifestFile>.Builder files, PathCollisionDetector paths)
    {
        if (ModelPath.Validate(file.Path) is { } error) return $"the path '{file.Path}' {error}";
        if (files.Count > 0 && ModelPath.Compare(files[^1].Path, file.Path) >= 0)
            return $"its files are not in ascending path order at '{file.Path}'";
        if (paths.Add(file.Path) is { } collision) return $"the path {collision}";
        if (file.Bytes > long.MaxValue / (2 * Metainfo.MaxFiles))
            return $"'{file.Path}' is too large at {file.Bytes} bytes";
        if (!Hash256.TryRead(file.Sha256.Span, out var sha256)) return $"the SHA-256 of '{file.Path}' is not 32 bytes";
        var root = default(Hash256);
        if (file.Bytes == 0 ? file.PiecesRoot.Length > 0 : !Hash256.TryRead(file.PiecesRoot.Span, out root))
            return $"the pieces root of '{file.Path}' is invalid for a file of {file.Bytes} bytes";
        files.Add(new ManifestFile(file.Path, (long)file.Bytes, sha256, root));
        return null;
    }

    private static ManifestParseResult Reject(string reason) => new(null, $"the manifest is invalid: {reason}");
}
