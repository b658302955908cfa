using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Reads the headers of weight files and rejects those that are structurally broken.</summary>
internal static class WeightFileValidator
{
    private const int MaxListed = 5;

    /// <summary>
    /// Inspects the files found by a folder scan, and throws if any is broken unless <paramref name="force"/> is set.
    /// </summary>
    /// <exception cref="ControlException">A weight file is broken and force is off.</exception>
    /// <exception cref="OperationCanceledException">The check was cancelled.</exception>
    public static ModelInspectionResult Run(FolderScanResult scan, bool force, CancellationToken cancellation = default)
    {
        var facts = ModelInspector.Inspect(scan, cancellation);
        ThrowIfBroken(facts, force);
        return facts;
    }

    /// <summary>Rejects broken weights unless <paramref name="force"/> is set.</summary>
    /// <exception cref="ControlException">A weight file is broken.</exception>
    public static void ThrowIfBroken(ModelInspectionResult facts, bool force)
    {
        if (facts.Errors.IsEmpty || force) return;
        var listed = string.Join("; ", facts.Errors.Take(MaxListed));
        var more = facts.Errors.Length > MaxListed ? $"; and {facts.Errors.Length - MaxListed} more" : "";
        throw new ControlException(
            ControlExit.VerificationFailed, "broken-weights",
            $"{listed}{more}; download it again, or preserve it as is with --force");
    }
}
