namespace WeightSwarm.Core.Common.Values;

/// <summary>The time of the input being handled, which all of a node's state machine uses as "now".</summary>
internal sealed class CoreTime(Instant start)
{
    public Instant Now { get; set; } = start;
}
