using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Programs of different age in one network.</summary>
internal sealed class MemberTroubles(SwarmInbox inbox) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        inbox.AskAsync<IEnumerable<Trouble>>(core => core is null ? [] : [.. Of(core)], cancellation);

    private static IEnumerable<Trouble> Of(SwarmCore core)
    {
        var others = core.Nodes.Where(node => node.Key != core.Self).ToList();
        if (OldVersion(DaemonVersion.Text, others.ConvertAll(node => node.Value.Version)) is { } old) yield return old;
        if (core.Charter is { Policy.IsPrivate: true } && Leaks(others) is { } leaks) yield return leaks;
    }

    /// <summary>Peers run a newer program: more than a quarter of them, since any single one can say what it
    /// likes.</summary>
    internal static Trouble? OldVersion(string own, IReadOnlyCollection<string> others)
    {
        if (!Version.TryParse(own, out var mine)) return null;
        var newer = others.Select(text => Version.TryParse(text, out var version) ? version : mine)
            .Where(version => version > mine).Order().ToList();
        return 4 * newer.Count <= others.Count ? null : new Trouble(
            TroubleKinds.OldVersion, "",
            $"This node runs version {own}, and {Plural.Format(newer.Count, "other node")} of {others.Count} run a " +
            $"newer one, such as {newer[newer.Count / 2]}",
            "Install the new one the way you installed this one, such as with `sudo apt install --only-upgrade " +
            "weightswarm`; what the node holds stays");
    }

    /// <summary>Names the nodes whose daemons are older than the rule of private networks; null for none.</summary>
    /// <param name="others">Their node records, by node.</param>
    internal static Trouble? Leaks(IEnumerable<KeyValuePair<NodeId, V1.Node>> others)
    {
        var older = others.Where(n => !n.Value.KeepsPrivate).Select(n => n.Key.Brief).ToList();
        return older.Count == 0 ? null : new Trouble(
            TroubleKinds.PrivateLeaks, "",
            "This network is private, but the daemons of these nodes are too old to know that rule, and announce its " +
            $"models in public: {string.Join(", ", older)}", "Ask their owners to upgrade");
    }
}
