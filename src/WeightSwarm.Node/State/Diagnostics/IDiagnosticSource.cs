namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>Checks one aspect of the node and reports its current problems.</summary>
public interface IDiagnosticSource
{
    /// <summary>Returns all current problems. May block on a slow disk.</summary>
    /// <param name="snapshot">Null while the node has no network.</param>
    IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot);
}
