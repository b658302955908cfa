using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports the models on this node that somebody else has withdrawn. After a week that is only a note, unless nothing
/// is left in the catalogue. The note keeps its items, so a node that was off still alerts, and none alerts twice.
/// </summary>
public sealed class WithdrawalDiagnostics(NetworkMembershipService network, NodeStore store) : IDiagnosticSource
{
    private const long AttentionMs = 7 * 86_400_000;

    /// <summary>Returns the founder's command that lists a withdrawn model again.</summary>
    public static string FormatUndo(CatalogueEntry entry) => CreateUndo(entry).Command;

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot is not { Reach: { } reach, Withdrawals.Count: > 0 }) yield break;
        var isFounder = network.IsFounder;
        var held = SelectUnexpected(snapshot, isFounder);
        if (held.Count == 0) yield break;
        var isEmpty = reach.View.Models.IsEmpty;
        var kind = isEmpty || reach.Now.UnixMs - held[0].WithdrawnMs < AttentionMs
            ? DiagnosticKinds.ModelsWithdrawn : DiagnosticKinds.ModelsWithdrawn with { Severity = Severity.Note };
        var names = held.ConvertAll(one => one.Entry.ShortName);
        yield return new Diagnostic(
            kind, "",
            $"{Plural.Format(names.Count, "model")} on this node {(names.Count == 1 ? "was" : "were")} withdrawn " +
            $"from the catalogue, so lost copies are no longer replaced: {SentenceFormatter.JoinFirst(names)}" +
            (isEmpty ? ". The catalogue is now empty" : ""),
            SuggestRemedy(held, isFounder))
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

    private static RemedyList SuggestRemedy(List<ModelWithdrawal> held, bool isFounder)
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
        return remedies.Or(RiskyRemedy.DeleteNow($"{first.ModelId}", name: first.Model));
    }
}
