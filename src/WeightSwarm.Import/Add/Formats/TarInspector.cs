using System.Formats.Tar;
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
    private const int MaxMembers = 10_000;

    private readonly List<FileSafetyWarning> _hazards = [];

    public FileInspectionResult Inspect()
    {
        using var stream = new FileRangeStream(bytes) { BytesAllowed = FileRangeStream.MaxDirectoryBytes };
        using var archive = new TarReader(stream);
        FormatError? fault = null;
        for (var members = 0; fault is null && ReadNext(archive, stream, ref fault) is { } member; members++)
        {
            cancellation.ThrowIfCancellationRequested();
            if (members == MaxMembers)
            {
                AddUninspected($"more than {MaxMembers} files");
                break;
            }
            if (member.Length > bytes.Length - member.DataOffset) fault = CreateTruncatedFault();
            else if (member.Length > 0) InspectMember(member, ref fault);
        }
        return new FileInspectionResult { Path = path, Error = fault, Hazards = [.. _hazards] };
    }

    private TarEntry? ReadNext(TarReader archive, FileRangeStream stream, ref FormatError? fault)
    {
        try
        {
            return archive.GetNextEntry();
        }
        catch (Exception e) when (e is NotSupportedException || stream.BytesAllowed < 0)
        {
            AddUninspected("sparse files or too many headers");
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or FormatException
            or OverflowException or ArgumentException or InvalidOperationException)
        {
            fault = CreateTruncatedFault();
        }
        return null;
    }

    private void AddUninspected(string what) =>
        _hazards.Add(UnknownContentWarning.Create(path, $"contains {what}, and not all were inspected"));

    private FormatError CreateTruncatedFault() =>
        FormatError.ForFile(path, "the file is truncated or damaged: a member of the archive is incomplete");

    private void InspectMember(TarEntry member, ref FormatError? fault)
    {
        var name = string.Concat(member.Name.Select(c => char.IsControl(c) ? '?' : c));
        var content = bytes.Slice(member.DataOffset, member.Length);
        var finding = new ModelFileInspector(name, content, new QuantisationConfig(), depth + 1, cancellation)
            .Inspect();
        foreach (var hazard in finding.Hazards)
            if (_hazards.Count < FileInspectionResult.MaxHazards)
                _hazards.Add(new FileSafetyWarning(hazard.Label, path, $"contains '{name}', which {hazard.Reason}"));
        // In torch's first format raw numbers follow the pickles, so only formats with a directory or header can fail.
        if (finding is { Error: { } inner, Kind: not (ModelFileKind.Pickle or ModelFileKind.PossiblePickle) })
            fault = FormatError.ForFile(path, $"its member {inner}");
    }
}
