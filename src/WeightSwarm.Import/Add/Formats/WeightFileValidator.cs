using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>Reads the headers of weight files and rejects those that are structurally broken.</summary>
internal static class WeightFileValidator
{
    private const int MaxListed = 5;

    /// <summary>Inspects the scanned files and, unless forced, throws if any is broken.</summary>
    public static ModelInspectionResult Run(FolderScanResult scan, bool force, CancellationToken cancellation = default)
    {
        var inspection = ModelInspector.Inspect(scan, cancellation);
        ThrowIfBroken(inspection, force);
        return inspection;
    }

    /// <exception cref="CommandException">Shards or other required files are missing.</exception>
    public static void ThrowIfIncomplete(ModelInspectionResult inspection)
    {
        var missing = inspection.WeightMetadata.ShardsExpected - inspection.WeightMetadata.ShardsPresent;
        if (missing > 0)
            throw new CommandException(
                ErrorCode.IncompleteUpload,
                $"the upload is incomplete: it lacks {Plural.Format(missing, "file")}"
                + (inspection.MissingShards is [var first, ..] ? $", such as '{first}'" : ""));
    }

    public static void ThrowIfBroken(ModelInspectionResult inspection, bool force)
    {
        if (inspection.Errors.IsEmpty || force) return;
        var listed = string.Join("; ", inspection.Errors.Take(MaxListed));
        var more = inspection.Errors.Length > MaxListed ? $"; and {inspection.Errors.Length - MaxListed} more" : "";
        throw new CommandException(
            ErrorCode.BrokenWeights, $"{listed}{more}; download it again, or preserve it as is with --force");
    }
}
