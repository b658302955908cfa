using System.Buffers.Binary;
using System.IO.Compression;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>
/// Inspects a zip archive (torch.save, TorchScript, Keras, NumPy's .npz): its directory and the members that may be
/// pickles or configuration. Decompression is limited, to guard against zip bombs.
/// </summary>
internal sealed class ZipArchiveInspector(string path, FileRangeReader bytes, CancellationToken cancellation)
{
    private const int LocalHeaderBytes = 30;
    private const int Stored = 0, Deflated = 8;
    private const long MaxInflated = 256 << 20;

    private readonly List<FileSafetyWarning> _hazards = [];
    private long _inflateBudget = MaxInflated;

    public FileInspectionResult Inspect()
    {
        var tail = (int)Math.Min(ZipEndRecord.TailBytes, bytes.Length);
        if (ZipEndRecord.Find(bytes.Read(bytes.Length - tail, tail), bytes.Length) is not { } end)
            return CreateResult(new FormatError(path, bytes.Length,
                "the file is truncated: the zip archive's central directory is missing"));
        var directory = new ZipDirectoryParser(path, end);
        StreamingParserRunner.Run(bytes, directory, end.Offset + end.Bytes, cancellation);
        if (directory.Error is not null) return CreateResult(directory.Error);
        if (directory.HasCode)
            _hazards.Add(new FileSafetyWarning(ModelSafetyLabels.ContainsCode, path, "has TorchScript code"));
        if (directory.HasMore)
            AddDangerousPickle($"contains more than {ZipDirectoryParser.MaxMembers} pickles; not all were inspected");
        FormatError? fault = null;
        foreach (var member in directory.Members) fault ??= InspectMember(member);
        if (directory.Members.IsEmpty)
            _hazards.Add(UnknownContentWarning.Create(path, "is a zip archive of files in unrecognised formats"));
        return CreateResult(fault);
    }

    private FormatError? InspectMember(ZipMember member)
    {
        var local = bytes.Read(member.Offset, LocalHeaderBytes);
        if (local.Length < LocalHeaderBytes || !FileTypeSniffer.IsZip(local))
            return new FormatError(
                path, member.Offset, $"the archive member '{member.Name}' does not start at its recorded offset");
        var names = BinaryPrimitives.ReadUInt16LittleEndian(local.AsSpan(26))
            + BinaryPrimitives.ReadUInt16LittleEndian(local.AsSpan(28));
        var start = member.Offset + LocalHeaderBytes + names;
        if (start + member.Bytes > bytes.Length)
            return new FormatError(
                path, bytes.Length, $"the member '{member.Name}' extends beyond the end of the file");
        if (member.Name.EndsWith(".npy", StringComparison.Ordinal)) return InspectArray(member, start);
        return member.Name == "config.json" ? InspectKerasConfig(member, start) : InspectPickle(member, start, 0);
    }

    private FormatError? InspectKerasConfig(ZipMember member, long start)
    {
        var parser = new KerasUnsafeLayerScanner(path, MaxInflated);
        Read(member, start, parser, out _);
        _hazards.AddRange(KerasSafetyWarnings.List(path, parser));
        return null;
    }

    /// <summary>Inspects a NumPy array, which is a pickle only if its elements are objects.</summary>
    private FormatError? InspectArray(ZipMember member, long start)
    {
        var head = new LeadingBytesParser(path);
        Read(member, start, head, out _);
        return NumpyHeader.Read(head.Bytes) is { HasObjects: true } header
            ? InspectPickle(member, start, header.DataOffset)
            : null;
    }

    private FormatError? InspectPickle(ZipMember member, long start, long from)
    {
        var parser = new PickleParser(path, start: from);
        var problem = Read(member, start, parser, out var broken);
        _hazards.Add(
            new FileSafetyWarning(ModelSafetyLabels.ContainsPickle, path, $"contains the pickle {member.Name}"));
        var danger = parser.Danger ?? problem ?? parser.Error?.Message;
        if (danger is not null) AddDangerousPickle($"contains the pickle {member.Name}, and {danger}");
        if (broken) return new FormatError(path, start, $"the member '{member.Name}' is damaged: {problem}");
        if (parser.Error is not { } fault) return null;
        var within = member.Method == Stored ? fault.Offset : 0;
        return fault with { Offset = start + within, Message = $"in '{member.Name}', {fault.Message}" };
    }

    /// <summary>
    /// Passes the content of an archive member to a parser. Returns null on success, otherwise the reason it could not
    /// be read in full.
    /// </summary>
    private string? Read(ZipMember member, long start, StreamingFileParser parser, out bool broken)
    {
        broken = false;
        if (member.IsEncrypted) return "it is encrypted";
        if (member.Method is not (Stored or Deflated))
            return $"it is compressed with unsupported method {member.Method}";
        using var packed = new FileRangeStream(bytes.Slice(start, member.Bytes));
        using Stream stream = member.Method == Stored ? packed : new DeflateStream(packed, CompressionMode.Decompress);
        var maxBytes = member.Method == Stored ? long.MaxValue : _inflateBudget;
        try
        {
            if (StreamingParserRunner.Run(stream, parser, maxBytes, cancellation)) return null;
            return $"it decompresses to more than {MaxInflated} bytes and was not read in full";
        }
        catch (InvalidDataException e)
        {
            broken = true;
            return e.Message;
        }
        finally
        {
            if (member.Method == Deflated) _inflateBudget = Math.Max(_inflateBudget - parser.Offset, 0);
        }
    }

    private void AddDangerousPickle(string reason) =>
        _hazards.Add(new FileSafetyWarning(ModelSafetyLabels.DangerousPickle, path, reason));

    private FileInspectionResult CreateResult(FormatError? fault) =>
        new() { Path = path, Error = fault, Hazards = [.. _hazards] };
}
