namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>A missing or damaged copy of a file that a restore needs, other than the weights.</summary>
/// <param name="File">The file; null for the entry, which lists the commits, or a whole recovery folder.</param>
/// <param name="Path">Where the copy belongs.</param>
/// <param name="Problem">Why it was not repaired, with the remedy; empty if it was.</param>
public sealed record BadFile(RequiredFile? File, string Path, string Problem)
{
    internal const string NoCopy = "no intact copy was found: bring a node or disk that has it online, or add the " +
        "model again from its source";

    /// <summary>Whether the copy is intact now.</summary>
    public bool IsRepaired => Problem.Length == 0;

    /// <summary>Describes the fault and its outcome, without the path.</summary>
    public string Describe()
    {
        var what = File?.Describe() ?? "recovery metadata";
        return IsRepaired ? $"{what} was missing or damaged, and has been replaced"
            : $"{what} is missing or damaged; {Problem}";
    }
}
