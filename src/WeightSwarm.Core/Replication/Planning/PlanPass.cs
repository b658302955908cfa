using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>
/// The first half of a planner pass: examines every slice once and classifies it as being fetched, held or missing.
/// <see cref="TakeLoop"/>, the second half, decides about the missing ones.
/// </summary>
internal sealed class PlanPass
{
    private readonly SwarmView _view;
    private readonly OwnSituation _own;
    private readonly NodeIndex _nodes;
    private readonly Takers _takers;
    private readonly ClaimBudget _budget;
    private readonly ClaimDoubts _doubts;
    private readonly RoomDivision _division;
    private readonly List<PlanStep> _fetches = [], _keeps = [];
    private readonly List<Deficit> _deficits = [];
    // Why this node declines the current model, or null if it does not.
    private string? _declined;

    public PlanPass(SwarmView view, OwnSituation own, Instant now)
    {
        _view = view;
        _own = own;
        _nodes = new NodeIndex(view, now);
        _takers = new Takers(_nodes, own);
        _budget = new ClaimBudget(view.Policy, own);
        _doubts = new ClaimDoubts(_nodes, _takers);
        _division = new RoomDivision(_nodes, _takers);
    }

    /// <summary>
    /// Runs the pass, and replaces <paramref name="memory"/> with the deficits that are still awaited.
    /// </summary>
    public Plan Run(ref SortedDictionary<(Hash256 Model, int Slice), FirstSeen> memory)
    {
        foreach (var model in _view.Watched) Survey(model);
        CancelUnknown();
        var loop = new TakeLoop(_nodes, _own, _budget, memory, _takers.OthersUsableRoom, _division);
        var decided = loop.Decide(_deficits);
        memory = loop.StillWaiting;
        // OrderBy is stable, so the order within an urgency class is kept.
        var steps = _fetches.Concat(decided).Concat(_keeps).OrderBy(step => step.Urgency);
        return new Plan(_view.Version, _view.Epoch, [.. steps]) { Doubts = [.. _doubts.Found] };
    }

    private void Survey(ModelView model)
    {
        var tally = new ModelTally(_nodes, model);
        var fetching = _own.Fetching.GetValueOrDefault(model.Entry.ModelId, SliceSet.Empty);
        var held = _own.Held.GetValueOrDefault(model.Entry.ModelId, SliceSet.Empty);
        _declined = _own.Declines.RuleAgainst(model.Entry) is { } rule
            ? $"declined by this node's owner: {rule.WordsWithReason()}" : null;
        for (var slice = 0; slice < model.Entry.Slices; slice++)
        {
            var count = tally.Count(slice, withOwnClaim: false);
            if (!model.Claims.IsEmpty && JudgesOthers)
                LookForDoubts(tally, slice, count, fetching.Contains(slice) || held.Contains(slice));
            if (fetching.Contains(slice)) SurveyFetch(tally, slice, count, held.Contains(slice));
            else if (count.Need > 0) SurveyDeficit(tally, slice, count, held.Contains(slice));
            else if (held.Contains(slice)) _keeps.Add(Keep(model.Entry, slice, count));
        }
    }

    /// <summary>A node that distrusts its own view does not challenge claims.</summary>
    private bool JudgesOthers => !_own.InStartupQuiet && !_own.IsCloned && _own.Health < LocalHealth.Sick;

    private void LookForDoubts(ModelTally tally, int slice, SliceTally count, bool mine)
    {
        var model = tally.Model.Entry;
        _doubts.Look(tally, slice, count, () => !mine && ObstacleOf(model, count) is null &&
            _own.ModelRooms.GetValueOrDefault(model.ModelId, _own.RoomBytes) >= model.SliceBytes(slice));
    }

    private void SurveyFetch(ModelTally tally, int slice, SliceTally count, bool held)
    {
        var model = tally.Model.Entry;
        _takers.Enter(model, slice);
        var bytes = model.SliceBytes(slice);
        _budget.Add(bytes, count.UrgencyBeforeClaims);
        var claim = FetchReview.OwnClaim(_nodes, tally, slice, _takers.OwnScore);
        // Never cancel the repair of a slice that is already held.
        var why = held ? null : _declined ?? FetchReview.WhyCancel(_nodes, tally, count, claim, _own);
        var action = why is null ? PlanAction.Fetch : PlanAction.Cancel;
        _fetches.Add(new PlanStep(action, model.ModelId, slice, count.UrgencyBeforeClaims, bytes, claim.Score, 0,
            why ?? $"fetching, {claim.ProgressPercent} % done"));
        _division.Add(tally, slice, tally.Count(slice, withOwnClaim: true), IsAddition(tally.Model));
    }

    private void SurveyDeficit(ModelTally tally, int slice, SliceTally count, bool held)
    {
        var model = tally.Model.Entry;
        var bytes = model.SliceBytes(slice);
        _takers.Enter(model, slice);
        var obstacle = held ? "already held by this node" : ObstacleOf(model, count);
        _deficits.Add(new Deficit
        {
            Model = model,
            Slice = slice,
            Tally = count,
            Bytes = bytes,
            Score = _takers.OwnScore,
            Takers = obstacle is null ? _takers.Count(bytes) : default,
            JitterMs = _takers.Jitter(slice, _nodes.Pace.Take(count.Urgency).StepMs / 5),
            Obstacle = obstacle,
            IsAddition = IsAddition(tally.Model),
        });
        _division.Add(tally, slice, count, IsAddition(tally.Model));
    }

    private bool IsAddition(ModelView model) => _nodes.Now.UnixMs - model.AddedMs < _nodes.Pace.CuratorSettleMs;

    private string? ObstacleOf(Entry model, SliceTally count)
    {
        // An origin is not a replica, but it is a valid source because all data is verified.
        if (count.Sources == 0 && !_own.Origins.Contains(model.ModelId))
            return count.Holders == 0 ? "lost: no known holder" : NoSource(count.ShortestAbsenceMs);
        if (_own.Draining) return "draining: not accepting new parts";
        if (_own.IsPaused) return "paused: not accepting new parts";
        if (_declined is not null) return _declined;
        if (_nodes.Self < 0) return null;
        if (_nodes.Nodes[_nodes.Self].AcceptsNothingNew) return "not accepting new parts, as set by this node's owner";
        var clash = _nodes.OccupiedClash(_nodes.Self, out _);
        return clash < 0 ? null : $"another copy in the same {_nodes.DomainName(clash)}";
    }

    private static string NoSource(long absenceMs) => absenceMs == long.MaxValue
        ? "no source: no holder has been seen recently"
        : $"no source: no holder is online; one was last seen {DurationText.FormatCompact(absenceMs)} ago";

    private static PlanStep Keep(Entry model, int slice, SliceTally count) => new(
        PlanAction.Keep, model.ModelId, slice, Urgency.None, model.SliceBytes(slice), 0, 0,
        $"held; {Plural.Format(count.Counts.Durable, "copy", "copies")} of {count.Counts.Target}");

    /// <summary>
    /// Cancels fetches of models that were removed from the catalogue, once the startup quiet period is over.
    /// </summary>
    private void CancelUnknown()
    {
        if (_own.InStartupQuiet) return;
        foreach (var (model, slices) in _own.Fetching)
        {
            if (_view.Models.Any(m => m.Entry.ModelId == model)) continue;
            foreach (var slice in slices.Slices)
                _fetches.Add(new PlanStep(
                    PlanAction.Cancel, model, slice, Urgency.None, 0, 0, 0, "no longer in the catalogue"));
        }
    }
}
