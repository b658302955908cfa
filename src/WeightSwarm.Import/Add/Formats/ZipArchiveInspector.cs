using System.IO.Compression;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>
/// Inspects a zip archive (torch.save, TorchScript, Keras, NumPy's .npz): its directory and the members that may be
/// pickles or configuration. The directory and decompression are limited, to guard against zip bombs.
/// </summary>
internal sealed class ZipArchiveInspector(string path, FileRangeReader bytes, CancellationToken cancellation)
{
    private const int MaxInspected = 10_000;
    private const long MaxInflated = 256 << 20;

    private readonly List<FileSafetyWarning> _hazards = [];
    private long _inflateBudget = MaxInflated;

    public FileInspectionResult Inspect()
    {
        using var stream = new FileRangeStream(bytes) { BytesAllowed = FileRangeStream.MaxDirectoryBytes };
        try
        {
            using var archive = new ZipArchive(stream, ZipArchiveMode.Read, leaveOpen: true);
            var entries = archive.Entries;
            stream.BytesAllowed = long.MaxValue;
            return CreateResult(InspectMembers(entries));
        }
        catch (InvalidDataException e)
        {
            return CreateResult(FormatError.ForFile(path, stream.BytesAllowed < 0 ? e.Message
                : "the file is truncated or damaged: the zip archive's central directory is missing or invalid"));
        }
    }

    private FormatError? InspectMembers(IReadOnlyList<ZipArchiveEntry> entries)
    {
        if (entries.Any(one => HasSuffix(one, ".py") && one.FullName.Contains("/code/", StringComparison.Ordinal)))
            _hazards.Add(new FileSafetyWarning(ModelSafetyLabels.ContainsCode, path, "has TorchScript code"));
        var members = entries.Where(entry => HasSuffix(entry, ".pkl", ".pickle", ".npy") || IsKerasConfig(entry))
            .ToList();
        if (members.Count > MaxInspected)
            AddDangerousPickle($"contains more than {MaxInspected} pickles; not all were inspected");
        if (members.Count == 0)
            _hazards.Add(UnknownContentWarning.Create(path, "is a zip archive of files in unrecognised formats"));
        return members.Take(MaxInspected).Select(InspectMember).FirstOrDefault(fault => fault is not null);
    }

    private static bool HasSuffix(ZipArchiveEntry member, params string[] suffixes) =>
        suffixes.Any(suffix => member.FullName.EndsWith(suffix, StringComparison.Ordinal));

    private static bool IsKerasConfig(ZipArchiveEntry member) => member.FullName == "config.json";

    private FormatError? InspectMember(ZipArchiveEntry member)
    {
        if (HasSuffix(member, ".npy")) return InspectArray(member);
        if (!IsKerasConfig(member)) return InspectPickle(member, 0);
        var parser = new KerasUnsafeLayerScanner(path, MaxInflated);
        Read(member, parser, out var damage);
        _hazards.AddRange(KerasSafetyWarnings.List(path, parser));
        return damage;
    }

    /// <summary>Inspects a NumPy array, which is a pickle only if its elements are objects.</summary>
    private FormatError? InspectArray(ZipArchiveEntry member)
    {
        var head = new LeadingBytesParser(path);
        Read(member, head, out var damage);
        return NumpyHeader.Read(head.Bytes) is { HasObjects: true } header
            ? InspectPickle(member, header.DataOffset) : damage;
    }

    private FormatError? InspectPickle(ZipArchiveEntry member, long from)
    {
        var (name, parser) = (member.FullName, new PickleParser(path, start: from));
        var problem = Read(member, parser, out var damage);
        _hazards.Add(new FileSafetyWarning(ModelSafetyLabels.ContainsPickle, path, $"contains the pickle {name}"));
        var danger = parser.Danger ?? problem ?? parser.Error?.Message;
        if (danger is not null) AddDangerousPickle($"contains the pickle {name}, and {danger}");
        return damage ?? (parser.Error is { } fault ? fault with { Message = $"in '{name}', {fault.Message}" } : null);
    }

    /// <summary>
    /// Passes the content of an archive member to a parser. Returns null on success, otherwise the reason it could not
    /// be read in full.
    /// </summary>
    private string? Read(ZipArchiveEntry member, StreamingFileParser parser, out FormatError? damage)
    {
        damage = null;
        if (member.IsEncrypted) return "it is encrypted";
        var isInflated = member.Length > member.CompressedLength;
        try
        {
            using var stream = member.Open();
            if (member.Crc32 == 0) SkipChecksum(stream, parser);
            return StreamingParserRunner.Run(stream, parser, isInflated ? _inflateBudget : member.Length, cancellation)
                ? null : $"it decompresses to more than {MaxInflated} bytes and was not read in full";
        }
        catch (InvalidDataException e)
        {
            damage = FormatError.ForFile(path, $"the member '{member.FullName}' is damaged: {e.Message}");
            return e.Message;
        }
        finally
        {
            if (isInflated) _inflateBudget = Math.Max(_inflateBudget - parser.Offset, 0);
        }
    }

    /// <summary>
    /// PyTorch can save its uncompressed members without checksums. .NET omits its check only after a seek to somewhere
    /// other than the start.
    /// </summary>
    private static void SkipChecksum(Stream stream, StreamingFileParser parser)
    {
        if (stream is not { CanSeek: true, Length: > 1 }) return;
        if (parser.Offset == 0) parser.Feed([(byte)stream.ReadByte()]);
        stream.Position = 1;
    }

    private void AddDangerousPickle(string reason) =>
        _hazards.Add(new FileSafetyWarning(ModelSafetyLabels.DangerousPickle, path, reason));

    private FileInspectionResult CreateResult(FormatError? fault) =>
        new() { Path = path, Error = fault, Hazards = [.. _hazards] };
}
