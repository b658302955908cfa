namespace WeightSwarm.Core.Common.Values;

/// <summary>The current time for all parts of a node's state machine: that of the input being handled.</summary>
internal sealed class CoreTime(Instant start)
{
    public Instant Now { get; set; } = start;
}
