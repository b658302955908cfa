namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>A reason for pausing work.</summary>
/// <param name="Name">A stable kebab-case name that programs compare.</param>
/// <param name="Description">A phrase that describes the pause, such as "while the network connection is
/// metered".</param>
/// <param name="Remedy">How to resume, with the command in backticks.</param>
/// <param name="UntilMs">When the pause ends, in Unix milliseconds; null if unknown.</param>
public sealed record PauseReason(string Name, string Description, string Remedy, long? UntilMs = null);

/// <summary>A condition that can pause the node. Implementations must be thread-safe.</summary>
public interface IPauseCondition
{
    /// <summary>Whether the node still serves and verifies its copies during the pause.</summary>
    bool PausesOnlyFetches => false;

    /// <summary>Returns the current reason to pause; null if none.</summary>
    PauseReason? Check();
}
