using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Whether weights may be preserved: reads their headers, and refuses what is structurally broken.</summary>
internal static class WeightCheck
{
    private const int MaxNamed = 5;

    /// <summary>What the headers of a complete scan say.</summary>
    /// <param name="scan">A complete scan.</param>
    /// <param name="force">Take broken files, too.</param>
    /// <param name="cancellation">Ends the work within one chunk.</param>
    /// <exception cref="ControlException">A weight file is broken, and it is not forced.</exception>
    /// <exception cref="OperationCanceledException">It was cancelled.</exception>
    public static ModelFacts Run(FolderScanResult scan, bool force, CancellationToken cancellation = default)
    {
        var facts = ModelInspector.Inspect(scan, cancellation);
        Refuse(facts, force);
        return facts;
    }

    /// <summary>Refuses weights that are broken, unless it is forced.</summary>
    /// <exception cref="ControlException">A weight file is broken.</exception>
    public static void Refuse(ModelFacts facts, bool force)
    {
        if (facts.Faults.IsEmpty || force) return;
        var named = string.Join("; ", facts.Faults.Take(MaxNamed));
        var more = facts.Faults.Length > MaxNamed ? $"; and {facts.Faults.Length - MaxNamed} more files" : "";
        throw new ControlException(
            ControlExit.VerificationFailed, "broken-weights",
            $"{named}{more}; fetch it again, or preserve it as it is with --force");
    }
}
