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
    CopyCountAcknowledgement acknowledgement, DepartureTracker departures, NodeStore store) : IDiagnosticSource
{
    private const string HigherTarget = "Such a model gets a higher target";

    private static RemedyAction ShowModels => new(RemedyActionKind.ShowModels, "health", "Show the models");

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot?.Reach is not { } reach) return [];
        reach = reach.WithView(NetworkDiagnostics.WithCurrentDonations(reach.View, ledger));
        var moved = new Lazy<IReadOnlySet<Hash256>>(store.Membership.ListRecentlyMoved);
        return CheckModels(
            reach, network.IsFounder, ports.Text, acknowledgement.Find(reach),
            hasShrunk: departures.ListDeparted(reach.View, reach.Now).Count > 0, store.Unshared.List(),
            model => moved.Value.Contains(model), AdviceContext.Curates(snapshot, reach.Now));
    }

    /// <summary>
    /// Checks a snapshot. <paramref name="hasShrunk"/> is whether a node has left without a replacement, and
    /// <paramref name="unshared"/> lists the models that its owner has removed. <paramref name="hasMoved"/> tells
    /// whether a model recently came from another network.
    /// </summary>
    internal static IEnumerable<Diagnostic> CheckModels(
        PeerReachability reach, bool isFounder = false, string portAdvice = "", AcceptedCopies? accepted = null,
        bool hasShrunk = false, IReadOnlySet<Hash256>? unshared = null, Func<Hash256, bool>? hasMoved = null,
        bool isCurator = false)
    {
        var (view, alerts) = (reach.View, new AlertEvaluator(reach));
        var atRisk = alerts.FindModelsAtRisk();
        if (atRisk.Count > 0 && accepted?.Covers(atRisk) == true)
            atRisk = alerts.FindModelsAtRisk(accepted.AcceptsSingleCopy);
        var context = new AdviceContext(isFounder, portAdvice, isCurator);
        var verdicts = new ModelVerdictEvaluator(reach, context, hasMoved);
        // Each state is a problem of its own, so that its headline and remedy are true of all its models.
        var groups = atRisk.OrderByDescending(m => m.State)
            .Select(m => (Risk: m, Model: view.Find(m.Health.Entry.ModelId)!))
            .Select(m => new RatedModel(m.Model, m.Risk.Health, m.Risk.State, verdicts.Decide(m.Model, m.Risk.Health)))
            .GroupBy(m => (m.Verdict.Condition, m.IsLastAnywhere)).OrderByDescending(group => group.Key).ToList();
        var hasYetToGrow = groups.Count > 0 && !hasShrunk && NetworkDiagnostics.CountStoring(view, reach.Now) < 2;
        foreach (var (index, group) in groups.Index())
        {
            var first = group.First() with { Verdict = verdicts.AddShortfall(group.First().Verdict) };
            var (id, isLost) = (first.Health.Entry.ModelId, group.Key.Condition == ModelCondition.Lost);
            var isNextStep = hasYetToGrow && group.Key == (ModelCondition.LastCopy, false) && group.All(HasOneHolder);
            var remedies = isNextStep && !first.Verdict.Remedies.Choices.IsEmpty ? first.Verdict.Remedies
                : SuggestRemedy(first, reach, portAdvice);
            var awaitsHolders = isLost && hasMoved?.Invoke(id) == true;
            if (!awaitsHolders && unshared?.Contains(id) == true && !ModelVerdictEvaluator.MayRefetch(first.Model))
                remedies = AddWithdrawal(remedies, first.Health, view.Labels, context);
            // Problems of one kind must differ in what they are about.
            var about = index == groups.Count - 1 ? "" : view.Labels.GetLabel(first.Health.Entry);
            yield return DescribeAtRisk(view, [.. group], about, remedies, isNextStep);
        }
        if (HandoverCheck.CreateNote(reach, verdicts) is { } handover) yield return handover;
        foreach (var problem in CheckCommits(reach, alerts, context.CanCurate)) yield return problem;
        if (CheckIncomplete(view) is { } incomplete) yield return incomplete;
        if (CheckOrigins(view, isFounder) is { } changed) yield return changed;

        // A second holder has a copy that has failed or no longer counts.
        static bool HasOneHolder(RatedModel rated) =>
            rated.Model.Holders.Count(holder => !holder.Verified.IsEmpty) == 1;
    }

    private static IEnumerable<Diagnostic> CheckCommits(PeerReachability reach, AlertEvaluator alerts, bool canWithdraw)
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
            yield return new Diagnostic(commits.Key, "", text, CommitMessages.SuggestRemedy(first, reach, canWithdraw))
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
        List<string> names = [.. changed.Select(m => view.Labels.GetLabel(m.Entry)).Distinct()];
        var others = names.Count > 1 ? $"; other changed models: {SentenceFormatter.JoinFirst(names[1..])}" : "";
        return new Diagnostic(
            DiagnosticKinds.OriginChanged, "",
            $"{names[0]} {OriginStatusMessages.Format(changed[0], view.Policy)}{others}",
            ShowModels.Suggest(
                command => $"{HigherTarget}; {command} shows whether the nodes can meet it", HigherTarget))
        {
            Items = names,
        };
    }

    private sealed record RatedModel(ModelView Model, ModelHealth Health, AlertState State, ModelVerdict Verdict)
    {
        /// <summary>Whether the model has one copy, and cannot be downloaded from its origin again.</summary>
        public bool IsLastAnywhere => Verdict.Condition == ModelCondition.LastCopy && Model.Origin.HasVanished;
    }

    private static Diagnostic DescribeAtRisk(
        SwarmView view, List<RatedModel> models, string about, RemedyList remedies, bool isNextStep)
    {
        var (verdict, names) = (models[0].Verdict, models.ConvertAll(m => view.Labels.GetLabel(m.Health.Entry)));
        var kind = isNextStep ? ModelRiskMessages.FirstCopy
            : ModelRiskMessages.GetKind(verdict.Condition, models.Count);
        var text = isNextStep ? $"There is only one copy of {SentenceFormatter.JoinFirst(names)} so far"
            : ModelRiskMessages.Describe(verdict.Condition, models.ConvertAll(m => m.Health), view.Labels);
        if (models[0].IsLastAnywhere)
            (kind, text) = ModelRiskMessages.DescribeVanished(models.ConvertAll(m => m.Model), view);
        if (verdict.Obstacle.Length > 0)
            text += models.TrueForAll(m => m.Verdict.Obstacle == verdict.Obstacle) ? $", because {verdict.Obstacle}"
                : $"; for {names[0]}, that is because {verdict.Obstacle}";
        if (!models.TrueForAll(m => m.Verdict.Remedies == verdict.Remedies))
            remedies = remedies.Or(ShowModels.Suggest(
                command => $"That is for {names[0]}; {command} has the remedy for each model",
                "Each model's page has its own choices"));
        return new Diagnostic(kind, about, text, remedies) { IsNextStep = isNextStep }
            .WithItems([.. names.Zip(models, (name, m) => (name, m.State))]);
    }

    private static RemedyList SuggestRemedy(RatedModel model, PeerReachability reach, string portAdvice)
    {
        var (entry, verdict) = (model.Health.Entry, model.Verdict);
        var name = reach.View.Labels.GetLabel(entry);
        var show = new RemedyAction(RemedyActionKind.ShowModel, $"why {ShellQuoting.Quote(name)}", $"Show {name}")
        {
            Subjects = [$"{entry.ModelId}"],
        };
        var withDetails = verdict.Remedies.Or(show.Suggest(command => $"Find out why: {command}"));
        if (verdict.Condition is ModelCondition.Lost or ModelCondition.DiskMissing) return withDetails;
        if (new AlertEvaluator(reach).CheckIsolation() != AlertState.None)
            return NetworkDiagnostics.CreateIsolated(reach, portAdvice).Remedies;
        // The network's own problem has the same remedy, so that the two are shown as one.
        if (verdict.Failure is { LacksPath: true }) return verdict.Remedies;
        var lacksOnlyATaker = verdict is { Failure: not null, Condition: ModelCondition.LastCopy };
        if (!lacksOnlyATaker) return withDetails;
        // Freeing the space of withdrawn models comes before accepting a single copy.
        var keepsWithdrawn = reach.Others.Any() && WithdrawalDiagnostics.ListKeepers(reach.View, reach.Now).Count > 0;
        if (keepsWithdrawn && !model.IsLastAnywhere) return verdict.Remedies;
        if (!model.IsLastAnywhere || !reach.Others.Any())
            return SmallNetworkCheck.AddAcknowledgement(verdict.Remedies, reach);
        // `few-copies` would not end this problem.
        return verdict.Remedies.Offers(RemedyActionKind.Invite) ? verdict.Remedies
            : verdict.Remedies.Or(RemedyAction.Invite.Suggest(
                command => $"Or invite someone who has space: {command}", "Send it to someone who has space"));
    }

    /// <summary>Adapts the remedy for a model that the owner has removed from this node on purpose.</summary>
    private static RemedyList AddWithdrawal(
        RemedyList remedies, ModelHealth health, ModelLabels labels, AdviceContext context)
    {
        var (id, name) = ($"{health.Entry.ModelId}", labels.GetLabel(health.Entry));
        if (health.WeightsRisk != ModelLossRisk.Lost)
            return health.Leaving == health.Counted
                ? remedies.Or(RiskyRemedy.Withdraw(id, name, context.CanCurate)) : remedies;
        if (!context.IsFounder) return remedies;
        return RemedyList.FromString($"You removed {name} from this node").Or(LostModelRemedy.FormatRemoved(id, name));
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
