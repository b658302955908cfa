namespace WeightSwarm.Core.Common.Values;

/// <summary>The protocol state machine's clock: holds the time of the event that is being handled.</summary>
internal sealed class StateMachineClock(Instant start)
{
    public Instant Now { get; set; } = start;
}
