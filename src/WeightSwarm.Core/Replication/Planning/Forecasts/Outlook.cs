using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>The forecast for one model once every node has carried out its plan.</summary>
/// <param name="Entry">The model.</param>
/// <param name="Target">Target number of replicas.</param>
/// <param name="Copies">Durable replicas of the worst slice before repair.</param>
/// <param name="Repaired">Durable replicas of the worst slice after repair.</param>
/// <param name="Risk">The risk level before repair.</param>
/// <param name="BytesToCopy">Bytes that will be copied.</param>
/// <param name="BytesUnplaced">Bytes of needed replicas that no node can take.</param>
public sealed record ModelOutlook(
    Entry Entry, int Target, int Copies, int Repaired, Risk Risk, long BytesToCopy, long BytesUnplaced);

/// <summary>
/// Simulates the repairs of all nodes in a view to completion, using the planner's counting, need, work order,
/// candidates and rendezvous order, but ignoring time. Replicas are placed one layer at a time, slices with the fewest
/// first, and each uses up free space. Deterministic and not thread-safe.
/// </summary>
internal sealed class Outlook
{
    private readonly NodeIndex _nodes;
    private readonly SwarmView _view;
    private readonly Placement _placement;

    private Outlook(SwarmView view, Instant now)
    {
        _view = view;
        _nodes = new NodeIndex(view, now);
        _placement = new Placement(_nodes);
    }

    /// <summary>Returns the forecast for every model, in view order.</summary>
    public static ImmutableArray<ModelOutlook> Of(SwarmView view, Instant now) =>
        // Treat the local node like any other: it may be absent, and it may be a source.
        new Outlook(view with { Self = default }, now).Run();

    /// <summary>A slice that needs more replicas.</summary>
    private sealed class Want(ModelTally tally, int slice, SliceTally count, bool isAddition)
    {
        public ModelTally Tally => tally;
        public int Slice => slice;
        public bool IsAddition => isAddition;
        public Urgency Urgency => count.Urgency;
        public int Online => count.Counts.Online;
        public int Copies { get; set; } = count.Counts.Durable;
        public int Left { get; set; } = count.Need;
        public long Bytes { get; } = tally.Model.Entry.SliceBytes(slice);
        public List<int> Takers { get; } = [];
    }

    /// <summary>Running totals for one model.</summary>
    private sealed class Sum(ModelView model, int slices)
    {
        public ModelView Model => model;
        public int[] Before { get; } = new int[slices];
        public int[] After { get; } = new int[slices];
        public long Copied { get; set; }
        public long Unplaced { get; set; }
    }

    private ImmutableArray<ModelOutlook> Run()
    {
        var sums = new List<Sum>();
        var wants = new List<(Want Want, Sum Sum)>();
        foreach (var model in _view.Watched) sums.Add(Survey(model, wants));
        wants.Sort((a, b) => Compare(a.Want, b.Want));
        for (var level = 0; wants.Count > 0; level++)
        {
            foreach (var (want, sum) in wants)
                if (want.Copies == level)
                    PlaceOne(want, sum);
            wants.RemoveAll(w => w.Want.Left == 0);
        }
        return [.. sums.Select(OutlookOf)];
    }

    private Sum Survey(ModelView model, List<(Want, Sum)> wants)
    {
        var tally = new ModelTally(_nodes, model);
        var sum = new Sum(model, model.Entry.Slices);
        var isAddition = _nodes.Now.UnixMs - model.AddedMs < _nodes.Pace.CuratorSettleMs;
        for (var slice = 0; slice < model.Entry.Slices; slice++)
        {
            var count = tally.Count(slice, withOwnClaim: true);
            sum.Before[slice] = count.Counts.Durable;
            sum.After[slice] = count.Counts.Durable + count.Counts.Claims;
            if (count.Need > 0 && count.Sources > 0) wants.Add((new Want(tally, slice, count, isAddition), sum));
            else sum.Unplaced += count.Need * model.Entry.SliceBytes(slice);
        }
        return sum;
    }

    private void PlaceOne(Want want, Sum sum)
    {
        want.Tally.Count(want.Slice, withOwnClaim: true);
        foreach (var taker in want.Takers)
        {
            _nodes.MarkHolding(taker);
            _nodes.MarkOccupied(taker);
        }
        var places = want.Tally.ProbationLeft - want.Takers.Count(taker => _nodes.OnProbation[taker]);
        var found = _placement.First(want.Tally.Model.Entry, want.Slice, want.Bytes, withProbation: places > 0);
        want.Copies++;
        if (found < 0)
        {
            sum.Unplaced += want.Left * want.Bytes;
            want.Left = 0;
            return;
        }
        want.Takers.Add(found);
        want.Left--;
        _nodes.Room[found] -= want.Bytes;
        sum.After[want.Slice]++;
        sum.Copied += want.Bytes;
    }

    private ModelOutlook OutlookOf(Sum sum)
    {
        var (entry, target) = (sum.Model.Entry, sum.Model.Target(_view.Policy));
        var before = sum.Before.DefaultIfEmpty().Min();
        return new ModelOutlook(
            entry, target, before, sum.After.DefaultIfEmpty().Min(), HealthReport.RiskOf(before, target), sum.Copied,
            sum.Unplaced);
    }

    /// <summary>The order of <see cref="Deficit.Compare"/>, without its node-specific keys.</summary>
    private static int Compare(Want a, Want b)
    {
        var order = (a.IsAddition, a.Urgency, a.Copies, a.Online)
            .CompareTo((b.IsAddition, b.Urgency, b.Copies, b.Online));
        if (order != 0) return order;
        var model = a.Tally.Model.Entry.ModelId.CompareTo(b.Tally.Model.Entry.ModelId);
        return model != 0 ? model : a.Slice.CompareTo(b.Slice);
    }
}
