using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports models and commits that are down to one copy or none, and models that are missing files or have changed at
/// their download origin.
/// </summary>
internal sealed class ModelDiagnostics(
    DonationLedger ledger, NetworkMembershipService network, PortForwardingAdvice ports,
    CopyCountAcknowledgement acknowledgement, NodeStore store) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot?.Reach is not { } reach) return [];
        reach = reach.WithView(NetworkDiagnostics.WithCurrentDonations(reach.View, ledger));
        return CheckModels(
            reach, network.IsFounder, ports.Text, acknowledgement.Find(reach),
            isNew: !reach.Others.Any() && !store.Lifetimes.HasSeenPeers(reach.View.Self), store.Unshared.List(),
            model => store.Membership.ListRecentlyMoved().Contains(model));
    }

    /// <summary>
    /// Checks a snapshot. <paramref name="isNew"/> is whether this node has never had a peer, and
    /// <paramref name="unshared"/> lists the models that its owner has removed. <paramref name="hasMoved"/> tells
    /// whether a model recently came from another network.
    /// </summary>
    internal static IEnumerable<Diagnostic> CheckModels(
        PeerReachability reach, bool isFounder = false, string portAdvice = "", AcceptedCopies? accepted = null,
        bool isNew = false, IReadOnlySet<Hash256>? unshared = null, Func<Hash256, bool>? hasMoved = null)
    {
        var (view, alerts) = (reach.View, new AlertEvaluator(reach));
        var atRisk = alerts.FindModelsAtRisk();
        if (atRisk.Count > 0 && accepted?.Covers(atRisk) == true)
            atRisk = alerts.FindModelsAtRisk(acceptsSingleCopy: true);
        if (atRisk.Count > 0)
            yield return DescribeAtRisk(
                [.. atRisk.OrderByDescending(m => (m.Health.WeightsRisk == ModelLossRisk.Lost, m.State))],
                reach, isFounder, portAdvice, isNew, unshared, hasMoved);
        foreach (var problem in CheckCommits(reach, alerts)) yield return problem;
        if (CheckIncomplete(view) is { } incomplete) yield return incomplete;
        if (CheckOrigins(view, isFounder) is { } changed) yield return changed;
    }

    private static IEnumerable<Diagnostic> CheckCommits(PeerReachability reach, AlertEvaluator alerts)
    {
        var byKind = alerts.FindCommitsAtRisk().OrderByDescending(one => (one.State, one.Health.Group.IsMain)).GroupBy(
            one => one.Health.Risk == ModelLossRisk.Lost ? DiagnosticKinds.CommitLost : DiagnosticKinds.CommitAtRisk);
        foreach (var commits in byKind)
        {
            var first = commits.First().Health;
            var text = $"The commit {CommitMessages.Describe(first, reach.View)}";
            var others = commits.Skip(1).Select(one => one.Health.Commit.ShortName);
            if (commits.Count() > 1) text += $". Also affected: {SentenceFormatter.JoinFirst([.. others])}";
            // The items are models, so that each further commit of one does not send another alert.
            yield return new Diagnostic(commits.Key, "", text, CommitMessages.SuggestRemedy(first, reach))
                .WithItems([.. commits.Select(one => (one.Health.Commit.Model, one.State)).Distinct()]);
        }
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
            $"{names[0]} {OriginStatusMessages.Format(changed[0], view.Policy)}{others}",
            "The network makes extra copies of models that change on their site; `weightswarm health` shows details")
        {
            Items = names,
        };
    }

    private static Diagnostic DescribeAtRisk(
        List<ModelAtRisk> models, PeerReachability reach, bool isFounder, string portAdvice, bool isNew,
        IReadOnlySet<Hash256>? unshared, Func<Hash256, bool>? hasMoved)
    {
        var (view, isLost) = (reach.View, models[0].Health.WeightsRisk == ModelLossRisk.Lost);
        var isNextStep = isNew && !isLost && models.TrueForAll(m => m.Health is { Online: 1, Leaving: 0 });
        var text = DescribeCopies(models, isNextStep);
        text += NetworkDiagnostics.FormatMembers("Offline", view, models
            .SelectMany(model => view.Find(model.Health.Entry.ModelId)!.Holders).Select(holder => holder.Node)
            .Where(node => node != view.Self && !reach.IsOnline(node)));
        var awaitsHolders = isLost && hasMoved?.Invoke(models[0].Health.Entry.ModelId) == true;
        var remedy = SuggestRemedy(models[0], reach, isFounder, portAdvice, awaitsHolders);
        if (!awaitsHolders && unshared?.Contains(models[0].Health.Entry.ModelId) == true)
            remedy = AddWithdrawal(remedy, models[0].Health, isFounder);
        var kind = isNextStep
            ? DiagnosticKinds.ModelAtRisk with { Severity = Severity.Attention, Brief = "get a second copy" }
            : DiagnosticKinds.ModelAtRisk;
        return new Diagnostic(kind, "", text, remedy) { IsNextStep = isNextStep }
            .WithItems([.. models.Select(m => (m.Health.Entry.Model, m.State))]);
    }

    private static string DescribeCopies(List<ModelAtRisk> models, bool isNextStep)
    {
        const string NoRepair = "and no node is making another";
        var first = models[0].Health;
        var (name, isLost) = (first.Entry.Model, first.WeightsRisk == ModelLossRisk.Lost);
        var names = SentenceFormatter.JoinFirst([.. models.Select(m => m.Health.Entry.Model)]);
        if (isNextStep) return $"The only copy of {names} is on this machine so far";
        if (!isLost && models.TrueForAll(m => m.Health.Leaving > 0))
        {
            var left = models.TrueForAll(m => m.Health.Leaving == m.Health.Counted) ? "none" : "too few";
            return $"The nodes that store {names} are about to delete their copies, which leaves {left}, {NoRepair}";
        }
        if (models.Count > 1)
        {
            var online = models.Exists(IsPartlyOffline) ? " online" : "";
            return $"{models.Count} models have at most one copy{online}, {NoRepair}: {names}";
        }
        if (isLost) return $"Some of {name} is lost: no node has a copy that can be relied on";
        if (first.Counted == 0) return $"{name} has only copies that do not count, {NoRepair}";
        if (!IsPartlyOffline(models[0])) return $"{name} is down to its last copy, {NoRepair}";
        return $"{name} has {first.Online} of its {Plural.Format(first.Counted, "copy", "copies")} online, {NoRepair}";
    }

    private static string SuggestRemedy(
        ModelAtRisk worst, PeerReachability reach, bool isFounder, string portAdvice, bool awaitsHolders)
    {
        var (health, _, why) = worst;
        var findOutWhy = $"Find out why: `weightswarm why {ShellQuoting.Quote(health.Entry.Model)}`";
        if (health.WeightsRisk == ModelLossRisk.Lost)
            return $"{LostModelRemedy.Format($"{health.Entry.ModelId}", awaitsHolders)}. {findOutWhy}";
        if (new AlertEvaluator(reach).CheckIsolation() != AlertState.None)
            return NetworkDiagnostics.CreateIsolated(reach, portAdvice).Remedy;
        if (why is { LacksPath: true }) return UnreachableHolderDiagnostics.GetRemedy(reach, portAdvice);
        if (why is null || health.Counted == 0 || IsPartlyOffline(worst)) return findOutWhy;
        if (why.SharesDomain && SharedSubnetCheck.Check(reach.View, reach.Now, isFounder) is { } subnet)
            return subnet.Remedy;
        if (NetworkDiagnostics.HasSpareNode(reach.View, reach.Now)) return findOutWhy;
        return NetworkDiagnostics.GetInviteRemedy(reach);
    }

    /// <summary>Adapts the remedy for a model that the owner has removed from this node on purpose.</summary>
    private static string AddWithdrawal(string remedy, ModelHealth health, bool isFounder)
    {
        var id = $"{health.Entry.ModelId}";
        if (health.WeightsRisk != ModelLossRisk.Lost)
            return health.Leaving == health.Counted ? $"{remedy}. {RiskyRemedy.Withdraw(id)}" : remedy;
        return isFounder ? $"You removed {health.Entry.Model} from this node. {LostModelRemedy.FormatRemoved(id)}"
            : remedy;
    }

    private static bool IsPartlyOffline(ModelAtRisk model) => model.Health.Online < model.Health.Counted;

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
