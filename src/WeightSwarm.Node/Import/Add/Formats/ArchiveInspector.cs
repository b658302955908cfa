using System.Buffers.Binary;
using System.IO.Compression;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>
/// Inspects a zip archive (torch.save, TorchScript, Keras, NumPy's .npz): its directory and the members that may be
/// pickles or configuration. Decompression is limited, to guard against zip bombs.
/// </summary>
internal sealed class ArchiveInspector(string path, FileBytes bytes, CancellationToken cancellation)
{
    private const int LocalHeaderBytes = 30;
    private const int Stored = 0, Deflated = 8;
    private const long MaxInflated = 256 << 20;

    private readonly List<Hazard> _hazards = [];
    private long _inflatable = MaxInflated;

    /// <summary>Inspects the archive.</summary>
    /// <exception cref="IOException">The archive cannot be read.</exception>
    public FileFinding Inspect()
    {
        var tail = (int)Math.Min(ZipEnd.TailBytes, bytes.Length);
        if (ZipEnd.Find(bytes.Read(bytes.Length - tail, tail), bytes.Length) is not { } end)
            return Finding(new Fault(path, bytes.Length,
                "the file is truncated: a zip archive ends with its directory, and this one has none"));
        var directory = new ZipDirectoryParser(path, end);
        HeaderReader.Run(bytes, directory, end.Offset + end.Bytes, cancellation);
        if (directory.Fault is not null) return Finding(directory.Fault);
        if (directory.HasCode) _hazards.Add(new Hazard(HazardLabels.ContainsCode, path, "has TorchScript code"));
        if (directory.HasMore)
            Dangerous($"has more than {ZipDirectoryParser.MaxMembers} pickles, and not all were read");
        Fault? fault = null;
        foreach (var member in directory.Members) fault ??= Member(member);
        if (directory.Members.IsEmpty) _hazards.Add(Unknown.Of(path, "is an archive of unrecognised files"));
        return Finding(fault);
    }

    private Fault? Member(ZipMember member)
    {
        var local = bytes.Read(member.Offset, LocalHeaderBytes);
        if (local.Length < LocalHeaderBytes || !FileSignature.IsZip(local))
            return new Fault(path, member.Offset, $"the member '{member.Name}' does not start here");
        var names = BinaryPrimitives.ReadUInt16LittleEndian(local.AsSpan(26))
            + BinaryPrimitives.ReadUInt16LittleEndian(local.AsSpan(28));
        var start = member.Offset + LocalHeaderBytes + names;
        if (start + member.Bytes > bytes.Length)
            return new Fault(path, bytes.Length, $"the member '{member.Name}' extends beyond the end of the file");
        if (member.Name.EndsWith(".npy", StringComparison.Ordinal)) return Array(member, start);
        return member.Name == "config.json" ? Settings(member, start) : Pickle(member, start, 0);
    }

    private Fault? Settings(ZipMember member, long start)
    {
        var parser = new KerasSettingsParser(path, MaxInflated);
        Read(member, start, parser, out _);
        _hazards.AddRange(Keras.Hazards(path, parser));
        return null;
    }

    /// <summary>Inspects a NumPy array, which is a pickle only if its elements are objects.</summary>
    private Fault? Array(ZipMember member, long start)
    {
        var head = new HeadParser(path);
        Read(member, start, head, out _);
        return NumpyHeader.Read(head.Bytes) is { HasObjects: true } header
            ? Pickle(member, start, header.DataOffset)
            : null;
    }

    private Fault? Pickle(ZipMember member, long start, long from)
    {
        var parser = new PickleParser(path, start: from);
        var problem = Read(member, start, parser, out var broken);
        _hazards.Add(new Hazard(HazardLabels.ContainsPickle, path, $"contains the pickle {member.Name}"));
        var danger = parser.Danger ?? problem ?? parser.Fault?.What;
        if (danger is not null) Dangerous($"contains the pickle {member.Name}, and {danger}");
        if (broken) return new Fault(path, start, $"the member '{member.Name}' is damaged: {problem}");
        if (parser.Fault is not { } fault) return null;
        var within = member.Method == Stored ? fault.Offset : 0;
        return fault with { Offset = start + within, What = $"in '{member.Name}', {fault.What}" };
    }

    /// <summary>Feeds a member to a parser. Returns null, or the reason it could not be read in full.</summary>
    private string? Read(ZipMember member, long start, ChunkParser parser, out bool broken)
    {
        broken = false;
        if (member.IsEncrypted) return "it is encrypted";
        if (member.Method is not (Stored or Deflated))
            return $"it is compressed with unsupported method {member.Method}";
        using var packed = new MemberStream(bytes.Slice(start, member.Bytes));
        using Stream stream = member.Method == Stored ? packed : new DeflateStream(packed, CompressionMode.Decompress);
        var most = member.Method == Stored ? long.MaxValue : _inflatable;
        try
        {
            if (HeaderReader.Run(stream, parser, most, cancellation)) return null;
            return $"it decompresses to more than {MaxInflated} bytes and was not read in full";
        }
        catch (InvalidDataException e)
        {
            broken = true;
            return e.Message;
        }
        finally
        {
            if (member.Method == Deflated) _inflatable = Math.Max(_inflatable - parser.Offset, 0);
        }
    }

    private void Dangerous(string why) => _hazards.Add(new Hazard(HazardLabels.DangerousPickle, path, why));

    private FileFinding Finding(Fault? fault) => new() { Path = path, Fault = fault, Hazards = [.. _hazards] };
}
