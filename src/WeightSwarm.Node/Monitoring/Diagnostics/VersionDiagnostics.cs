using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports version differences between the nodes of a network.</summary>
internal sealed class VersionDiagnostics : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot is null) yield break;
        var others = snapshot.Nodes.Where(node => node.Key != snapshot.Self).Select(node => node.Value.Version);
        if (CheckOldVersion(DaemonVersion.Text, [.. others]) is { } old) yield return old;
    }

    /// <summary>
    /// Reports an outdated version if over a quarter of the peers run a newer one. One peer is not enough, because it
    /// could claim any version.
    /// </summary>
    internal static Diagnostic? CheckOldVersion(string own, IReadOnlyCollection<string> others)
    {
        if (!Version.TryParse(own, out var mine)) return null;
        var newer = others.Select(text => Version.TryParse(text, out var version) ? version : mine)
            .Where(version => version > mine).Order().ToList();
        return 4 * newer.Count <= others.Count ? null : new Diagnostic(
            DiagnosticKinds.OldVersion, "",
            $"This node runs version {own}, and {newer.Count} of {Plural.Format(others.Count, "other node")} " +
            $"{(newer.Count == 1 ? "runs" : "run")} a newer one, such as {newer[newer.Count / 2]}",
            ContainerEnvironment.IsCurrent
                ? "Create the container again from a newer image, with the same volumes; the node keeps its data"
                : "Upgrade the same way you installed, for example with `sudo apt install --only-upgrade " +
                    "weightswarm`; the node keeps its data");
    }
}
