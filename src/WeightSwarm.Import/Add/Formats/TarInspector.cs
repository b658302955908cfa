using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>
/// Inspects each member of a tar archive (POSIX.1-2017, pax or GNU) as a file. NeMo and early versions of torch store
/// pickles in tar archives.
/// </summary>
internal sealed class TarInspector(string path, FileRangeReader bytes, int depth, CancellationToken cancellation)
{
    private const int Block = 512;
    private const int MaxMembers = 10_000;
    private const int MaxPaxBytes = 64 << 10;

    private readonly List<FileSafetyWarning> _hazards = [];
    // The next member's size from a pax header, used when it does not fit in the member's own header.
    private long? _size;

    public FileInspectionResult Inspect()
    {
        FormatError? fault = null;
        long at = 0;
        for (var members = 0; at + Block <= bytes.Length && fault is null; members++)
        {
            cancellation.ThrowIfCancellationRequested();
            var header = bytes.Read(at, Block);
            if (header.AsSpan().IndexOfAnyExcept((byte)0) < 0) break;
            if (members == MaxMembers)
            {
                _hazards.Add(
                    UnknownContentWarning.Create(
                        path, $"contains more than {MaxMembers} files, and not all were inspected"));
                break;
            }
            var size = _size ?? ParseSize(header.AsSpan(124, 12));
            if (size < 0 || at + Block + size > bytes.Length)
                fault = CreateTruncatedFault();
            else InspectMember(header, bytes.Slice(at + Block, size), ref fault);
            at += Block + (size + Block - 1) / Block * Block;
            if (at > bytes.Length) fault ??= CreateTruncatedFault();
        }
        return new FileInspectionResult { Path = path, Error = fault, Hazards = [.. _hazards] };
    }

    private FormatError CreateTruncatedFault() =>
        new(path, bytes.Length, "the file is truncated: it ends within a member of the archive");

    private void InspectMember(byte[] header, FileRangeReader content, ref FormatError? fault)
    {
        _size = header[156] == (byte)'x' ? ParsePaxSize(content) : null;
        if (header[156] is not (0 or (byte)'0' or (byte)'7') || content.Length == 0) return;
        var name = Encoding.UTF8.GetString(header.AsSpan(0, 100)).TrimEnd('\0');
        name = string.Concat(name.Select(c => char.IsControl(c) ? '?' : c));
        var finding = new ModelFileInspector(name, content, new QuantisationConfig(), depth + 1, cancellation)
            .Inspect();
        foreach (var hazard in finding.Hazards)
            if (_hazards.Count < FileInspectionResult.MaxHazards)
                _hazards.Add(new FileSafetyWarning(hazard.Label, path, $"contains '{name}', which {hazard.Reason}"));
        // In torch's first format raw numbers follow the pickles, so only formats with a directory or header can fail.
        if (finding is { Error: { } inner, Kind: not (ModelFileKind.Pickle or ModelFileKind.PossiblePickle) })
            fault = FormatError.ForFile(path, $"its member {inner}");
    }

    /// <summary>Parses octal digits, or 11 binary bytes if the first bit is set. Negative if invalid.</summary>
    private static long ParseSize(ReadOnlySpan<byte> field)
    {
        if ((field[0] & 0x80) == 0)
        {
            long octal = 0;
            foreach (var digit in field.Trim((ReadOnlySpan<byte>)[0, (byte)' ']))
            {
                if (digit is < (byte)'0' or > (byte)'7') return -1;
                octal = octal * 8 + digit - '0';
            }
            return octal;
        }
        long size = 0;
        foreach (var octet in field[4..]) size = size << 8 | octet;
        return size;
    }

    private static long? ParsePaxSize(FileRangeReader content)
    {
        var text = Encoding.UTF8.GetString(content.Read(0, (int)Math.Min(content.Length, MaxPaxBytes)));
        var at = text.IndexOf(" size=", StringComparison.Ordinal);
        if (at < 0) return null;
        var digits = text[(at + 6)..].TakeWhile(char.IsAsciiDigit).ToArray();
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var size) ? size : null;
    }
}
