using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Control.Storage;

/// <summary>Reports the owner's handovers that no other node can complete, and that no deadline will end.</summary>
public sealed class HandoverDiagnostics(
    SwarmHandle swarm, NodeStore store, DonationReporter reporter, IReplicaOperations operations,
    IReadOnlyReplicaTable table, OneCopyConsents consents) : IDiagnosticSource
{
    // A check visits every waiting slice, so its result is reused for a second for each this many.
    private const int SlicesPerSecond = 500;

    private volatile CheckResult? _last;

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot?.Reach is not { } reach) return [];
        // Until the node has heard from the others, every handover looks blocked.
        var isStarting = reach.AwakeMs < swarm.Timings.StartupQuietMs;
        return ListRecent(reach.View, reach.Now)
            .Select(found => isStarting ? found with { Deferred = [found.About] } : found);
    }

    /// <summary>Returns the problem with one donated folder's handover; null if there is none.</summary>
    public async Task<Diagnostic?> FindAsync(string folder, CancellationToken cancellation) =>
        await swarm.GetViewAsync(cancellation) is not { } view ? null
            : List(view).FirstOrDefault(found => found?.About == folder);

    private List<Diagnostic> ListRecent(SwarmView view, Instant now)
    {
        var (drain, unshared) = (store.Values.Drain.Get(), store.Unshared.List());
        var slices = drain is not null ? table.All.Where(replica => !replica.InPlace).Sum(replica => replica.Held.Count)
            : operations.Handovers.Length + unshared.Sum(model => table.Find(model)?.Held.Count ?? 0);
        if (slices == 0) return [];

        // A new or cancelled order must show at once.
        List<object?> orders =
            [drain, operations.Handovers.IsEmpty, consents.List().Count, .. unshared, .. store.Donations.List()];
        if (_last is { } last && now.MonotonicMs < last.ExpiresMs && last.Orders.SequenceEqual(orders))
            return last.Problems;

        var problems = List(view).OfType<Diagnostic>().ToList();
        var lifetimeMs = Math.Min(slices / SlicesPerSecond * 1000L, swarm.Timings.PlanMs);
        _last = lifetimeMs == 0 ? null : new CheckResult(orders, now.MonotonicMs + lifetimeMs, problems);
        return problems;
    }

    private IEnumerable<Diagnostic?> List(SwarmView view)
    {
        var explainer = reporter.CreateExplainer(view);
        if (store.Values.Drain.Get() is { } drain)
        {
            if (drain.DeadlineMs is null)
                yield return Create(
                    "", explainer.Explain([.. ModelBlockingDrain.ListDonated(view)], [Handover.Drain], "drain"));
            yield break;
        }
        foreach (var folder in operations.Handovers.GroupBy(each => each.Folder, each => (each.Model, each.Slice)))
            if (reporter.ListDonations().FirstOrDefault(each => each.Path == folder.Key) is { DeadlineMs: 0 } donation
                && Handover.From(donation) is { } handover)
                yield return Create(folder.Key, explainer.Explain([.. folder], [handover], handover.Arguments));
        foreach (var model in store.Unshared.List()) yield return CheckUnshared(model, view, explainer);
    }

    private Diagnostic? CheckUnshared(Hash256 model, SwarmView view, BlockedDrainExplainer explainer)
    {
        if (table.Find(model) is not { InPlace: false } replica || store.Unshared.GetRule(model) is not { } rule)
            return null;
        List<(Hash256, int)> slices = [.. replica.Held.Slices.Select(slice => (model, slice))];
        var advice = explainer.Explain(slices, [], $"unshare {model}");
        if (advice.Count == 0) return null;

        var (id, name) = (model.ToString(), replica.Entry.Model);
        var keep = new RemedyAction(RemedyActionKind.CancelHandover, $"accept {rule}", $"Cancel and keep {name}")
        {
            Subjects = [id],
        };
        var delete = RiskyRemedy.DeleteNow(id, (uint)ModelBlockingDrain.CountFewestOtherCopies(view, slices), name);
        advice.Add(new("", keep.Suggest(command => $"To keep the model, run {command}").Or(delete)));
        return Create(id, advice);
    }

    private static Diagnostic? Create(string about, List<HandoverAdvice> advice)
    {
        if (advice.Count == 0) return null;
        var (obstacle, remedies) = HandoverAdvice.Combine(advice);
        return new Diagnostic(DiagnosticKinds.HandoverBlocked, about, obstacle, remedies);
    }

    private sealed record CheckResult(List<object?> Orders, long ExpiresMs, List<Diagnostic> Problems);
}
