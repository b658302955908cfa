using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>The fall in a model's counted replicas that a change to the network would cause, before repairs.</summary>
/// <param name="Model">The model's label.</param>
/// <param name="Before">The replicas that count now.</param>
/// <param name="After">The replicas that would count, or the new target if that is lower.</param>
public sealed record CopyLoss(string Model, int Before, int After)
{
    /// <summary>Compares two views with the same models. Lists those that lose replicas, worst first.</summary>
    public static ImmutableArray<CopyLoss> List(SwarmView before, SwarmView after, Instant now) =>
    [
        .. ModelHealthReport.FromView(before, now).Models
            .Zip(ModelHealthReport.FromView(after, now).Models, (old, next) => new CopyLoss(
                before.Labels.GetLabel(old.Entry), old.Counted,
                next.Target < old.Target ? Math.Min(next.Counted, next.Target) : next.Counted))
            .Where(loss => loss.After < loss.Before)
            .OrderBy(loss => loss.After).ThenBy(loss => loss.Model, StringComparer.Ordinal),
    ];
}
