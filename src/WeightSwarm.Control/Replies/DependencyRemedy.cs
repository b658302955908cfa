using WeightSwarm.Import.Follow;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Completes the command that adds a missing dependency.</summary>
internal static class DependencyRemedy
{
    /// <summary>Gives a model's missing dependencies the hub that the model came from.</summary>
    internal static IEnumerable<NeededInfo> WithHub(
        this IEnumerable<NeededInfo> needed, ChosenHubs hubs, string model) =>
        needed.Select(one => one.IsMissing() ? new NeededInfo(one) { Hub = hubs.FindOption(model) } : one);
}
