namespace WeightSwarm.Core.Common.Values;

/// <summary>The protocol state machine's clock: holds the time of the event that is being handled.</summary>
internal sealed class CurrentInputTime(Instant start)
{
    public Instant Now { get; set; } = start;
}
