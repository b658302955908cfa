namespace WeightSwarm.Core.Common.Values;

/// <summary>The time of the input being handled, which all of a protocol state machine uses as "now".</summary>
internal sealed class CurrentInputTime(Instant start)
{
    public Instant Now { get; set; } = start;
}
