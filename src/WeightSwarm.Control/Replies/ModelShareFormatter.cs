namespace WeightSwarm.Control.Replies;

/// <summary>Describes how much of a model one node holds, without the term "part".</summary>
public static class ModelShareFormatter
{
    /// <summary>Returns "none", "all", or a percentage of the slices from 1% to 99%.</summary>
    public static string Format(uint held, uint slices) =>
        held == 0 ? "none" : held >= slices ? "all" : $"{Math.Max(1, 100L * held / slices)}%";
}
