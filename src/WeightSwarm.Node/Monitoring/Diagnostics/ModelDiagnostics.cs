using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Durability;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports models that are down to one copy or none, are missing files, or have changed at their download origin.
/// </summary>
internal sealed class ModelDiagnostics(
    SwarmCoreWorkQueue inbox, DonationLedger ledger, NetworkMembershipService network, PortForwardingAdvice ports,
    SingleCopyAcknowledgement singleCopy, Clock clock) : IDiagnosticSource
{
    public async Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        // Counting a large catalogue is slow, so do it off the core's thread.
        if (await inbox.QueryAsync(PeerReachability.FromCore, cancellation) is not { } reach) return [];
        return CheckModels(
            NetworkDiagnostics.WithCurrentDonations(reach.View, ledger), clock.Now, reach, network.IsFounder,
            ports.Text, singleCopy.AppliesTo(reach.View));
    }

    internal static IEnumerable<Diagnostic> CheckModels(
        SwarmView view, Instant now, PeerReachability? reach = null, bool isFounder = false, string portAdvice = "",
        bool acceptsSingleCopy = false)
    {
        reach ??= new PeerReachability(view, new NodeConnectivity(view, [], []));
        if (CheckAtRisk(view, now, reach, isFounder, portAdvice, acceptsSingleCopy) is { } risk) yield return risk;
        if (CheckIncomplete(view) is { } incomplete) yield return incomplete;
        if (CheckOrigins(view, isFounder) is { } changed) yield return changed;
    }

    /// <summary>
    /// Reports models that have changed or disappeared at their download URL. The network's founder is told about all
    /// such models, and other nodes only about those that they store.
    /// </summary>
    private static Diagnostic? CheckOrigins(SwarmView view, bool isFounder)
    {
        var changed = view.Models
            .Where(m => m.Origin.HasChanged && (isFounder || m.Holders.Any(holder => holder.Node == view.Self)))
            .OrderByDescending(m => m.Origin.Verdict!.SinceMs).ToList();
        if (changed.Count == 0) return null;
        List<string> names = [.. changed.Select(m => m.Entry.Model).Distinct()];
        var others = names.Count > 1 ? $"; other changed models: {SentenceFormatter.JoinFirst(names[1..])}" : "";
        return new Diagnostic(
            DiagnosticKinds.OriginChanged, "",
            $"{names[0]} {UpstreamStatusMessages.Format(changed[0], view.Policy)}{others}",
            "The network makes extra copies of models that change on their site; `weightswarm health` shows details")
        {
            Items = names,
        };
    }

    private static Diagnostic? CheckAtRisk(
        SwarmView view, Instant now, PeerReachability reach, bool isFounder, string portAdvice,
        bool acceptsSingleCopy)
    {
        var endangered = ModelHealthReport.FromView(view, now).Models
            .Where(m => m.Risk == ModelLossRisk.Lost || m.Risk == ModelLossRisk.Critical && !acceptsSingleCopy)
            .Where(m => m.Entry.Slices > 0).ToList();
        if (endangered.Count == 0) return null;
        var next = new NextReplicaTimeEstimator(view, now);
        var unwanted = new UnplaceableSliceFinder(view, now, reach.Connectivity);
        var stuck = endangered
            .Select(m => (m.Entry, m.Risk, m.Fetching, WhyNobody: unwanted.Find(view.Find(m.Entry.ModelId)!)))
            .Where(m => m.Fetching == 0 || m.WhyNobody is { LacksPath: true })
            // If another copy is about to be made, no action is needed.
            .Where(m => m.WhyNobody is not null
                || next.Estimate(view.Find(m.Entry.ModelId)!) is not { IsExpected: true })
            .OrderByDescending(m => m.Risk).ToList();
        if (stuck.Count == 0) return null;
        var (first, risk, _, why) = stuck[0];
        var text = stuck.Count > 1
            ? $"{stuck.Count} models have at most one copy, and no node is making another: " +
                SentenceFormatter.JoinFirst([.. stuck.Select(m => m.Entry.Model)])
            : risk == ModelLossRisk.Lost ? $"Part of {first.Model} is lost: no node has a copy that can be relied on"
            : $"{first.Model} is down to its last copy, and no node is making another";
        var remedy = why is { LacksPath: true } ? UnreachableHolderDiagnostics.GetRemedy(reach, portAdvice)
            : why is { SharesDomain: true } && SharedSubnetCheck.Check(view, now, isFounder) is { } subnet
                ? subnet.Remedy
            : risk == ModelLossRisk.Lost || why is null || NetworkDiagnostics.HasSpareNode(view, now)
                ? $"Find out why: `weightswarm why {ShellQuoting.Quote(first.Model)}`"
            : NetworkDiagnostics.GetInviteRemedy(view);
        return new Diagnostic(DiagnosticKinds.ModelAtRisk, "", text, remedy)
        {
            Items = [.. stuck.Select(m => m.Entry.Model)],
        };
    }

    /// <summary>
    /// Reports models that are missing files and are served from the user's own folder, since only the user can fix
    /// them. Skips a model if the catalogue has a complete one with the same name.
    /// </summary>
    private static Diagnostic? CheckIncomplete(SwarmView view)
    {
        var complete = view.Models.Where(m => !IsMissingFiles(m.Entry)).Select(m => m.Entry.Model).ToHashSet();
        var incomplete = view.Models.Where(m => IsMissingFiles(m.Entry) && !complete.Contains(m.Entry.Model)
            && m.Holders.Any(holder => holder.Node == view.Self && holder.InPlace)).Select(m => m.Entry).ToList();
        if (incomplete.Count == 0) return null;
        var (name, licence) = (ShellQuoting.Quote(incomplete[0].Model), ShellQuoting.Quote(incomplete[0].Licence));
        return new Diagnostic(
            DiagnosticKinds.ModelIncomplete, "",
            $"{SentenceFormatter.JoinFirst([.. incomplete.Select(entry => entry.Model)])} " +
            $"{(incomplete.Count == 1 ? "is" : "are")} missing files and cannot run without them",
            // Without a licence, `add` takes a folder that differs from the catalogue for a damaged copy.
            $"`weightswarm show {name}` lists the missing files: put them in the model's folder and run " +
            $"`weightswarm add PATH --name {name} --licence {licence}`");
    }

    private static bool IsMissingFiles(CatalogueEntry entry) =>
        entry.WeightMetadata is { } facts && facts.ShardsPresent != facts.ShardsExpected;
}
