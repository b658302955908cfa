namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// The current time for all components of a node's state machine: the time of the input being handled.
/// </summary>
internal sealed class CoreTime(Instant start)
{
    /// <summary>The time of the latest input.</summary>
    public Instant Now { get; set; } = start;
}
