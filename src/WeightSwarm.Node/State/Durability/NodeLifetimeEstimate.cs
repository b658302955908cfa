namespace WeightSwarm.Node.State.Durability;

/// <summary>Observations of how long nodes stay in the network.</summary>
/// <param name="Nodes">Number of nodes observed.</param>
/// <param name="Departed">Number of those that left permanently.</param>
/// <param name="NodeDays">Total days observed, summed over all nodes.</param>
/// <param name="Days">Days since the first observation.</param>
public sealed record NodeLifetimeObservations(int Nodes, int Departed, double NodeDays, double Days);

/// <summary>
/// Estimates how long a node stays in the network on average: observed node-days divided by departures. This is the
/// maximum-likelihood estimate for censored exponential lifetimes. A prior of one departure in 180 days is added. Until
/// one departure or 180 node-days have been observed, only the prior is used.
/// </summary>
/// <param name="Days">Mean lifetime in days.</param>
/// <param name="IsMeasured">Whether the observations carry at least as much weight as the prior.</param>
/// <param name="Record">The observations.</param>
public sealed record NodeLifetimeEstimate(double Days, bool IsMeasured, NodeLifetimeObservations Record)
{
    /// <summary>The prior: one departure in this many node-days, which is also the assumed mean lifetime.</summary>
    internal const double AssumedDays = 180;

    /// <summary>Upper limit on the estimated lifetime: ten years, within which most computers are replaced.</summary>
    internal const double MaxDays = 3650;

    /// <summary>
    /// Estimates from the observed departures, or uses an assumed lifetime if too little was observed.
    /// </summary>
    public static NodeLifetimeEstimate FromRecord(NodeLifetimeObservations record)
    {
        var isMeasured = record.Departed + (record.NodeDays / AssumedDays) >= 1;
        var days = isMeasured ? (AssumedDays + record.NodeDays) / (1 + record.Departed) : AssumedDays;
        return new NodeLifetimeEstimate(Math.Min(days, MaxDays), isMeasured, record);
    }

    /// <summary>Formats the estimate for users, saying whether it is measured or assumed.</summary>
    public string Describe() => IsMeasured
        ? FormattableString.Invariant($"a node stays in the network {Days:0} days on average (measured from ") +
            FormattableString.Invariant($"{Record.Nodes} nodes over {Record.Days:0} days, of which ") +
            FormattableString.Invariant($"{Record.Departed} left)")
        : FormattableString.Invariant(
            $"a node stays in the network {AssumedDays:0} days on average (assumed: too little data to measure it)");
}
