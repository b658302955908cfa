using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports the models on this node that somebody else has withdrawn. After a week that is only a note, unless nothing
/// is left in the catalogue. The note keeps its items, so a node that was off still alerts, and none alerts twice.
/// Also notes which members keep withdrawn models while the network lacks space.
/// </summary>
public sealed class WithdrawalDiagnostics(
    NetworkMembershipService network, NodeStore store, IReadOnlyReplicaTable replicas) : IDiagnosticSource
{
    private const long AttentionMs = 7 * 86_400_000;

    /// <summary>Returns the founder's command that lists a withdrawn model again.</summary>
    public static string FormatUndo(CatalogueEntry entry) => CreateUndo(entry).Command;

    /// <summary>Lists the members that keep withdrawn models, most bytes first. Those long gone are left out.</summary>
    public static IReadOnlyList<NodeView> ListKeepers(SwarmView view, Instant now) =>
    [
        .. view.Nodes.Values.Where(node => node is { WithdrawnBytes: > 0, IsCounted: true, Draining: false }
            && node.GetAbsentMs(now) <= view.Policy.Timings.GraceMs).OrderByDescending(node => node.WithdrawnBytes),
    ];

    /// <summary>Creates the note on the space that withdrawn models use; null if no copy lacks space.</summary>
    internal static Diagnostic? CheckKept(SwarmView view, Instant now)
    {
        var keepers = ListKeepers(view, now);
        if (keepers.Count == 0 || SpaceShortfallCalculator.Compute(view, now) == 0) return null;
        return new Diagnostic(
            DiagnosticKinds.WithdrawnKept, "",
            SentenceFormatter.Capitalise(ObstacleFormatter.DescribeWithdrawn(view, keepers)),
            ObstacleRemedies.SuggestDeletingWithdrawn(view, keepers));
    }

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot is not { Reach: { } reach, Withdrawals.Count: > 0 }) yield break;
        if (CheckKept(reach.View, reach.Now) is { } kept) yield return kept;
        var isFounder = network.IsFounder;
        var held = SelectUnexpected(snapshot, isFounder);
        if (held.Count == 0) yield break;
        var isEmpty = reach.View.Models.IsEmpty;
        var kind = isEmpty || reach.Now.UnixMs - held[0].WithdrawnMs < AttentionMs
            ? DiagnosticKinds.ModelsWithdrawn : DiagnosticKinds.ModelsWithdrawn with { Severity = Severity.Note };
        var names = held.ConvertAll(one => one.Entry.ShortName);
        var copies = WithdrawnCopy.List(replicas, store);
        var bytes = copies.Sum(copy => copy.Bytes);
        var first = held[0].Entry;
        var deletion = copies.IntersectBy(held.Select(one => one.Entry.ModelId), copy => copy.Entry.ModelId).Any()
            ? RiskyRemedy.DeleteWithdrawn() : RiskyRemedy.DeleteNow($"{first.ModelId}", name: first.Model);
        yield return new Diagnostic(
            kind, "",
            $"{Plural.Format(names.Count, "model")} on this node {(names.Count == 1 ? "was" : "were")} withdrawn " +
            $"from the catalogue, so lost copies are no longer replaced: {SentenceFormatter.JoinFirst(names)}" +
            (bytes > 0 ? $". Withdrawn models use {ByteSize.FormatCompact(bytes)} of your donated space" : "") +
            (isEmpty ? ". The catalogue is now empty" : ""),
            SuggestUndo(held, isFounder).Or(deletion))
        {
            Items = names,
        };
    }

    /// <summary>Lists the local models that the owner has neither withdrawn nor unshared, newest first.</summary>
    private List<ModelWithdrawal> SelectUnexpected(DiagnosticSnapshot snapshot, bool isFounder)
    {
        var unshared = store.Unshared.List();
        var recordedMs = store.Values.WithdrawalsRecordedSince.Get() ?? long.MaxValue;
        return [.. snapshot.Withdrawals
            .Where(one => store.Entries.Get(one.Entry.ModelId) is not null && !unshared.Contains(one.Entry.ModelId))
            .Where(one => !IsOwn(one)).OrderByDescending(one => one.WithdrawnMs)];

        // The signature alone does not tell, because another node may have the same key.
        bool IsOwn(ModelWithdrawal one) => (one.Author == snapshot.Self || (isFounder && one.ByFounder))
            && one.WithdrawnMs <= (store.Values.WithdrawnHere(one.Entry.ModelId).Get() ?? recordedMs);
    }

    private static RemedyAction CreateUndo(CatalogueEntry entry) =>
        new(RemedyActionKind.Relist, $"network offer {entry.ModelId.ToString()[..12]}", $"List {entry.Model} again")
        {
            Subjects = [$"{entry.ModelId}"],
        };

    private static RemedyList SuggestUndo(List<ModelWithdrawal> held, bool isFounder)
    {
        var first = held[0].Entry;
        var undo = CreateUndo(first);
        var others = held.Count > 1 ? " for the first, or use --withdrawn-since DURATION for all" : "";
        var remedies = isFounder
            ? undo.Suggest(command => $"If that was a mistake, run {command}{others}", "If that was a mistake")
            : new RemedyAction(RemedyActionKind.ShowModels, "ls", "Show the models").Suggest(
                command => $"See {command}. If that was a mistake, ask the founder to run \"{undo.Command}\"{others}",
                $"If that was a mistake, ask the founder to list {first.Model} again");
        if (held.Exists(one => one.ByFounder))
            remedies = remedies.Or(
                "If the founder's key was stolen, do that in a successor, which every node must join: " +
                "`weightswarm network create NAME --from-current`");
        return remedies;
    }
}
