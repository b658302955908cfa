using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Explains the decision of <see cref="FindableModels"/> to the owner, with a remedy.</summary>
public sealed class FindabilityReporter(
    FindableModels models, SwarmHandle swarm, NodeStore store, PortDiagnostics ports, LiveSettings settings,
    DaemonOptions options, ReachabilityTracker reachability, PublicRouteDetector routes)
{
    /// <summary>
    /// Describes a commit; null on a loopback-only node, which has no strangers. <paramref name="isSeeded"/> means that
    /// the caller has just shared the files, which the core may not know yet.
    /// </summary>
    public async Task<V1.FindableInfo?> DescribeAsync(
        ModelCommit commit, bool isProposed, bool isSeeded, CancellationToken cancellation)
    {
        if (options.IsLoopbackOnly) return null;
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var entry = snapshot?.View?.Find(commit.ModelId)?.Entry;
        var listed = commit.IsAttached ? entry?.FindCommit(commit.Model, commit.Revision) : entry?.FirstCommit;
        var state = listed is not null ? Evaluate(snapshot!, listed, isSeeded)
            : isProposed ? Findability.Proposed : Findability.NotCatalogued;
        if (listed is not null && DescribeMembers(snapshot!, listed, state, isSeeded) is { } shared) return shared;
        var command = listed is null ? "" : FormatCommand(state, listed);
        var text = Explain(state, listed ?? commit);
        return new V1.FindableInfo
        {
            State = state.ToName(),
            Text = AppendRemedy(text, command),
            Command = command,
        };
    }

    /// <summary>Qualifies a refusal that a hub's answer may end in a moment. The reason and remedy stay.</summary>
    public static V1.FindableInfo? MarkPending(V1.FindableInfo? info, string reference)
    {
        var lacksProof = info?.State == Findability.NoProof.ToName();
        if (!lacksProof && info?.State != Findability.NotKnownPublic.ToName()) return info;
        var reason = lacksProof ? "it has no commit proof" : "it is not known to have been public";
        return new V1.FindableInfo
        {
            State = Findability.Pending.ToName(),
            Text = $"{AppendRemedy($"not yet, because {reason}", info!.Command)}. This node is asking a hub, and " +
                $"`weightswarm show {ShellQuoting.Quote(reference)}` reports the result",
            Command = info.Command,
        };
    }

    private static string AppendRemedy(string text, string command) => command.Length == 0 ? text
        : $"{text}. If anyone could download it without a login, run `{command}` on the node that catalogued it";

    /// <summary>Returns null unless other members change the answer for this node, which is the given state.</summary>
    private V1.FindableInfo? DescribeMembers(
        SwarmSnapshot snapshot, ModelCommit commit, Findability state, bool isSeeded)
    {
        var isHidden = state is Findability.PrivateNetwork or Findability.Arriving
            || commit.GetFindability() != Findability.Findable;
        var hasAll = isSeeded || snapshot.Held.GetValueOrDefault(commit.ModelId)?.Count == commit.Entry.Slices;
        // The other holders may have left the model out for the same reason.
        if (isHidden || state == Findability.NotAnnounced || (state == Findability.Findable && hasAll)) return null;
        var (reach, model) = (snapshot.GetReachability(snapshot.Now)!, snapshot.View!.Find(commit.ModelId)!);
        // This node may be unable to send its copy to a gateway.
        var isWithheld = state is Findability.Paused or Findability.Declined or Findability.NotHeld;
        if (isWithheld) model = model with { Holders = model.Holders.RemoveAll(one => one.Node == snapshot.Self) };
        var outsiders = new OutsiderReach(
            reach.WithView(reach.View with { Models = [model] }), routes.IsPresumedOpen(snapshot));
        if (state == Findability.Findable)
            return !outsiders.ListUnanswered(snapshot.Nodes).Any() ? null : new V1.FindableInfo
            {
                State = Findability.Partial.ToName(),
                Text = "only in part, because some parts are on no findable node with open ports; " +
                    "`weightswarm doctor` says how to change that",
            };
        var names = outsiders.ListOtherSources(model, snapshot.Nodes, snapshot.Self, isSeeded && !isWithheld)
            .ConvertAll(snapshot.Describe);
        return names.Count == 0 ? null : new V1.FindableInfo
        {
            State = Findability.Findable.ToName(),
            Text = $"yes, through {(names.Count == 1 ? "node" : "the nodes")} {SentenceFormatter.JoinFirst(names)}",
        };
    }

    private Findability Evaluate(SwarmSnapshot snapshot, ModelCommit commit, bool isSeeded)
    {
        var state = models.Evaluate(snapshot, commit);
        if (state is Findability.NoProof or Findability.NotKnownPublic or Findability.FirstCommitHidden)
            return ListUnconfirmed(commit).Any(one => GatedCommits.IsGated(store, snapshot.View, one))
                ? Findability.Gated : state;
        if (state == Findability.NotHeld && isSeeded) state = models.IsOpen ? Findability.Findable : Findability.Paused;
        if (state != Findability.Findable) return state;
        var isUnreadable = !isSeeded && snapshot.View!.Find(commit.ModelId)!.Holders
            .Any(holder => holder.Node == snapshot.Self && !holder.Unavailable.IsEmpty);
        if (isUnreadable) return Findability.NotHeld;
        if (!ports.GetVerdict(snapshot, members: null).HasPublicRoute) return Findability.Unreachable;
        var isOmitted = reachability.Current.Announcements.Unfindable.Contains(commit.ModelId);
        return isOmitted ? Findability.NotAnnounced : state;
    }

    private string Explain(Findability state, ModelCommit commit) => state switch
    {
        Findability.Findable => "yes, anyone can find it by name",
        Findability.PrivateNetwork => "no, because this network is private",
        Findability.Arriving => "not until all of it has arrived",
        Findability.Proposed => "no, because it is only proposed",
        Findability.NotCatalogued => "no, because it is not in the catalogue",
        Findability.Gated => "no, because it is gated: its publisher requires a login",
        Findability.NoProof when OriginLocation.NamesHubCommit(commit) =>
            "not while it has no commit proof, which a hub must still supply",
        Findability.NoProof => "no, because it has no commit proof: it was not added as a hub's commit",
        Findability.NotKnownPublic => "no, because it is not known to have been public",
        Findability.FirstCommitHidden => $"no, because its weights are stored with {commit.Entry.ShortName}, which " +
            (commit.Entry.ProofHash is null ? "has no commit proof" : "is not known to have been public"),
        Findability.NodeNotFindable => $"not on this node, because {SettingTable.Findable.Name} is off; to change " +
            $"that, {SettingRemedy.SuggestValue(settings.Latest, SettingTable.Findable, "true")}",
        Findability.Declined => "not on this node, which declines it",
        Findability.NotHeld => "not on this node, which has no readable copy; only on findable nodes that have one",
        Findability.Paused => "not on this node while it is paused, or has used its monthly traffic for outsiders",
        Findability.NotAnnounced => $"not on this node, because {SettingTable.DhtTraffic.Name} leaves it out; to " +
            $"change that, {SettingRemedy.SuggestValue(settings.Latest, SettingTable.DhtTraffic, "unlimited")}",
        _ => "probably not on this node, which outsiders cannot connect to. Forward the ports " +
            $"{ports.GetVerdict(swarm.Current, members: null).PortList}, or let a findable member with open ports " +
            "store the model or run a gateway",
    };

    // The command names the commit instead of its folder, which may be gone, or one of many in a cache.
    internal static string FormatCommand(Findability state, ModelCommit commit)
    {
        var needsStatement = state is Findability.NotKnownPublic or Findability.FirstCommitHidden;
        if (!needsStatement || commit.Entry.ProofHash is null) return "";
        var names = ListUnconfirmed(commit).Select(one => ShellQuoting.Quote($"{one.Repository}@{one.Id}"));
        var origin = new PublicOrigin("https://huggingface.co", commit.Repository, commit.Id);
        return $"weightswarm add {string.Join(' ', names)} --origin {ShellQuoting.Quote(origin.ToString())}";
    }

    private static IEnumerable<ModelCommit> ListUnconfirmed(ModelCommit commit)
    {
        ModelCommit[] disclosed = commit.IsAttached ? [commit.Entry.FirstCommit, commit] : [commit];
        return disclosed.Where(one => !one.IsKnownPublic());
    }
}
