using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Export.Restore;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Describes the result of a restore, whichever process ran it.</summary>
internal static class RestoreReplyMapper
{
    public static RestoreResult Map(string folder, RestoreOutcome outcome, bool inspects = false) => new()
    {
        Folder = folder,
        Files = (uint)outcome.Files,
        Bytes = (ulong)outcome.Bytes,
        BytesFetched = (ulong)outcome.FetchedBytes,
        FilesKept = (uint)outcome.Kept,
        Made = { outcome.Created },
        Proof = outcome.Proof is { } proof ? CommitProofMapper.Map(proof) : null,
        Verdicts = { outcome.Verdicts.Select(MapVerdict) },
        Hazards = { inspects && outcome.Verdicts.IsEmpty ? FindHazards(folder, outcome.Paths) : [] },
    };

    /// <summary>Inspects restored files as <c>add</c> does, because a proposer can declare any labels.</summary>
    public static ModelInspectionResult Inspect(string folder, IEnumerable<string> paths, bool followLinks)
    {
        var scanned = paths.Select(path => (Path: path, Full: Path.Combine(folder, path))).Select(file =>
            new ScannedFile(file.Path, file.Full, LinuxFileSyscalls.Stat(file.Full, followLinks, out _)
                ?? throw new IOException($"{file.Full} disappeared after it was restored")));
        return ModelInspector.Inspect(new FolderScanResult(folder, [.. scanned], []));
    }

    private static IEnumerable<string> FindHazards(string folder, IEnumerable<string> paths)
    {
        var found = Inspect(folder, paths, followLinks: false);
        return found.Hazards.Select(hazard => $"{hazard.Label}: '{hazard.File}' {hazard.Reason}")
            .Concat(found.Errors.Select(error => $"broken: '{error.File}': {error.Message}"))
            .Select(PlainText.Sanitise).DefaultIfEmpty(ModelSafetyLabels.SafeFormatsOnly);
    }

    private static RestoredFile MapVerdict(FileVerificationResult verdict) => new()
    {
        Path = verdict.File.Path,
        Bytes = (ulong)verdict.File.Bytes,
        State = verdict.Outcome.ToName(),
        Detail = verdict.Detail,
    };
}
