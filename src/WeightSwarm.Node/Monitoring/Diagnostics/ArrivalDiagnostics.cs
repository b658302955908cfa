using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports the models that have stopped arriving. Thread-safe.</summary>
public sealed class ArrivalDiagnostics : IDiagnosticSource
{
    private readonly ArrivalStallDetector _stalls = new();

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        snapshot?.Reach is { } reach && Check(reach, only: null) is { } problem ? [problem] : [];

    /// <summary>Returns the problem of some models, or of all if <paramref name="only"/> is null.</summary>
    public Diagnostic? Check(PeerReachability reach, Hash256[]? only)
    {
        List<StalledArrival> stalled;
        lock (_stalls)
            stalled = [.. _stalls.Check(reach).Where(one => only?.Contains(one.Model.Entry.ModelId) ?? true)];
        if (stalled is not [var first, .. var others]) return null;

        var (entry, view) = (first.Model.Entry, reach.View);
        var obstacles = new UnplaceableSliceFinder(view, reach.Now, reach.Connectivity)
            .ListTakerObstacles(first.Model, first.Arrival.Missing.Slices.First());
        var text = $"{entry.Model} has stopped arriving: {first.Arrival.FormatMissing()} is missing, and no node is " +
            $"fetching it from {OriginStatusMessages.GetHost(first.Model, view.Policy)}";
        if (obstacles.Count > 0) text += $", because {ObstacleFormatter.Describe(view, obstacles)}";
        if (first.LackingBytes > 0)
            text += $". The network lacks {ByteSize.FormatAtLeast(first.LackingBytes)} of space";
        if (others.Count > 0)
            text += $". Also affected: {SentenceFormatter.JoinFirst(others.ConvertAll(one => one.Model.Entry.Model))}";

        var show = new RemedyAction(
            RemedyActionKind.ShowModel, $"why {$"{entry.ModelId}"[..12]}", $"Show {entry.Model}")
        {
            Subjects = [$"{entry.ModelId}"],
        };
        var remedies = new ObstacleRemedies(reach, new AdviceContext(IsFounder: false))
            .Suggest(obstacles, lacksTaker: obstacles.Count > 0 || first.LackingBytes > 0)
            .Or(show.Suggest(command => $"To see the missing files and the state of the origin, run {command}"));
        var kind = DiagnosticKinds.ModelAtRisk with { Brief = "a model has stopped arriving" };
        return new Diagnostic(kind, ModelLossRisk.Arriving.ToName(), text, remedies)
            .WithItems(stalled.ConvertAll(one => (one.Model.Entry.Model, one.State)));
    }
}
