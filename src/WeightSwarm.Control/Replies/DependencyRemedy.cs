using WeightSwarm.Import.Follow;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Builds the command that adds a missing dependency.</summary>
public static class DependencyRemedy
{
    /// <summary>Returns the command for NAME[@REVISION]. <paramref name="hub"/> is empty for the default.</summary>
    public static string FormatCommand(string reference, string hub) =>
        $"weightswarm add {ShellQuoting.Quote(reference)}"
        + (hub.Length == 0 ? "" : $" --hub {ShellQuoting.Quote(hub)}");

    /// <summary>Gives a model's missing dependencies the hub that the model came from.</summary>
    internal static IEnumerable<NeededInfo> WithHub(
        this IEnumerable<NeededInfo> needed, ChosenHubs hubs, string model) =>
        needed.Select(one => one.IsMissing() ? new NeededInfo(one) { Hub = hubs.FindOption(model) } : one);
}
