namespace WeightSwarm.Core.Common.Values;

/// <summary>The current time shared by all components of a core: the time of the input being handled.</summary>
internal sealed class CoreTime(Instant start)
{
    /// <summary>The time of the latest input.</summary>
    public Instant Now { get; set; } = start;
}
