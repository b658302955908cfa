namespace WeightSwarm.Core.Common.Values;

/// <summary>The time that a core goes by: that of the input being handled, for all of its parts.</summary>
internal sealed class CoreTime(Instant start)
{
    /// <summary>That of the newest input.</summary>
    public Instant Now { get; set; } = start;
}
