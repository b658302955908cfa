namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>A kind of trouble, as the manual lists it.</summary>
/// <param name="Name">Stable, in kebab-case: programs compare it.</param>
/// <param name="Gravity">How grave it is.</param>
/// <param name="Brief">What is wrong in at most 40 letters, to go on a sentence.</param>
/// <param name="Meaning">The same for the manual.</param>
/// <param name="Remedy">What mends it, with commands in backticks.</param>
public sealed record TroubleKind(string Name, Gravity Gravity, string Brief, string Meaning, string Remedy)
{
    /// <summary>Whether it stands among the <c>warnings</c> of <c>status --json</c>, too. Programs read there what went
    /// wrong on this machine, and may alarm somebody: what else is worth knowing stays out.</summary>
    public bool IsWarning { get; init; }
}
