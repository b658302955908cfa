using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Reads the headers of weight files and rejects those that are structurally broken.</summary>
internal static class WeightCheck
{
    private const int MaxNamed = 5;

    /// <summary>Inspects the files of a complete scan. With <paramref name="force"/>, accepts broken files.</summary>
    /// <exception cref="ControlException">A weight file is broken and force is off.</exception>
    /// <exception cref="OperationCanceledException">The check was cancelled.</exception>
    public static ModelFacts Run(FolderScanResult scan, bool force, CancellationToken cancellation = default)
    {
        var facts = ModelInspector.Inspect(scan, cancellation);
        Refuse(facts, force);
        return facts;
    }

    /// <summary>Rejects broken weights unless <paramref name="force"/> is set.</summary>
    /// <exception cref="ControlException">A weight file is broken.</exception>
    public static void Refuse(ModelFacts facts, bool force)
    {
        if (facts.Faults.IsEmpty || force) return;
        var named = string.Join("; ", facts.Faults.Take(MaxNamed));
        var more = facts.Faults.Length > MaxNamed ? $"; and {facts.Faults.Length - MaxNamed} more files" : "";
        throw new ControlException(
            ControlExit.VerificationFailed, "broken-weights",
            $"{named}{more}; download it again, or preserve it as is with --force");
    }
}
