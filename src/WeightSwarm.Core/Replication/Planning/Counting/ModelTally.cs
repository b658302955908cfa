using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>Whether a holder's replica was counted, and if not, why.</summary>
internal enum CopyFate : byte { NotHolding, Counted, NoRecord, Lost, OverGrace, Duplicate, Probation, FailedAudit }

/// <summary>Whether a claim was counted, and if not, why.</summary>
internal enum ClaimFate : byte
{
    Counted, Holds, NoRecord, Absent, Stalled, Overdue, Disproved, Broken, Duplicate, Probation,
}

/// <summary>The numeric result of counting one slice.</summary>
/// <param name="Counts">The counts that the need depends on.</param>
/// <param name="Need">Number of additional replicas needed.</param>
/// <param name="NeedBeforeClaims">The need if claims are ignored.</param>
/// <param name="Urgency">The urgency of the need.</param>
/// <param name="UrgencyBeforeClaims">The urgency if claims are ignored.</param>
/// <param name="Holders">Number of nodes that advertise the slice, however long ago they were seen.</param>
/// <param name="Sources">Number of present nodes that can supply the slice, from a replica or from their trash.</param>
/// <param name="ShortestAbsenceMs">Time since the most recently seen holder was seen.</param>
internal readonly record struct SliceTally(
    CopyCounts Counts, int Need, int NeedBeforeClaims, Urgency Urgency, Urgency UrgencyBeforeClaims,
    int Holders, int Sources, long ShortestAbsenceMs)
{
    /// <summary>Number of replicas that exist or are being fetched.</summary>
    public int Copies => Counts.Durable + Counts.Claims;
}

/// <summary>
/// Counts the slices of one model without allocating per slice. Holders are resolved and sorted by preference once, and
/// each slice then takes one pass over its holders and claims. The pass leaves marks in the <see cref="NodeIndex"/> for
/// candidate selection, and a status per holder for explanations.
/// </summary>
internal sealed class ModelTally
{
    private readonly NodeIndex _nodes;
    private readonly int _target;
    private readonly ProbationBound _probation;
    private readonly int[] _places;
    private readonly CopyFate[] _fates;
    private readonly int[] _order;
    private readonly List<(SliceClaim Claim, int Node)> _valid = [];
    private readonly Predicate<(SliceClaim Claim, int Node)> _doesNotFit, _isOnProbation;
    private int _physical, _holders, _sources;
    private long _shortestAbsence;

    public ModelTally(NodeIndex nodes, ModelView model)
    {
        _nodes = nodes;
        _doesNotFit = DoesNotFit;
        _isOnProbation = claim => _nodes.OnProbation[claim.Node];
        Model = model;
        _target = model.Target(nodes.View.Policy);
        _probation = new ProbationBound(nodes, model, _target);
        _places = new int[model.Holders.Length];
        _fates = new CopyFate[model.Holders.Length];
        _order = new int[model.Holders.Length];
        for (var i = 0; i < _places.Length; i++)
        {
            _places[i] = nodes.Find(model.Holders[i].Node);
            _order[i] = i;
        }
        // Holders are ordered by node id, so the index breaks ties.
        Array.Sort(_order, (a, b) => Preference(a).CompareTo(Preference(b)));
    }

    public ModelView Model { get; }

    /// <summary>Number of further replicas on probation that would count for the last counted slice.</summary>
    public int ProbationLeft => _probation.Left;

    /// <summary>Maximum number of replicas and claims on probation that count for the last counted slice.</summary>
    public int ProbationMax => _probation.Max();

    /// <summary>The status of each holder in the last count, in the order of <see cref="ModelView.Holders"/>.</summary>
    public ReadOnlySpan<CopyFate> Fates => _fates;

    /// <summary>Each holder's position in the node index, or -1.</summary>
    public ReadOnlySpan<int> Places => _places;

    /// <summary>
    /// The valid claims of the last count, best first, each with its claimant's position in the node index.
    /// </summary>
    public IReadOnlyList<(SliceClaim Claim, int Node)> ValidClaims => _valid;

    /// <summary>
    /// Counts one slice. The planner excludes this node's own claim to see whether it is still needed.
    /// </summary>
    public SliceTally Count(int slice, bool withOwnClaim)
    {
        _nodes.ClearMarks(_target);
        _probation.Begin(slice);
        var counts = CountHolders(slice);
        CountClaims(slice, NeedRule.ClassOf(counts), withOwnClaim);
        var claimed = counts with { Claims = _valid.Count };
        var need = NeedRule.Need(claimed);
        var before = NeedRule.Need(counts);
        return new SliceTally(
            claimed, need, before, NeedRule.UrgencyOf(claimed, need, _physical),
            NeedRule.UrgencyOf(counts, before, _physical), _holders, _sources, _shortestAbsence);
    }

    /// <summary>Returns the index of the first claim on the given slice or a later one.</summary>
    public int FirstClaim(int slice)
    {
        var low = 0;
        var high = Model.Claims.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Model.Claims[middle].Slice < slice) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    /// <summary>Determines whether a claim is valid, ignoring failure domains.</summary>
    public ClaimFate Judge(SliceClaim claim, int node, Urgency urgency) =>
        node < 0 ? ClaimFate.NoRecord
        : _nodes.IsHolding(node) ? ClaimFate.Holds
        : _nodes.Standings[node] != Standing.Present ? ClaimFate.Absent
        : _nodes.Nodes[node].BreaksClaims ? ClaimFate.Broken
        : claim.IsDisproved ? ClaimFate.Disproved
        : _nodes.Now.MonotonicMs - claim.ProgressAtMs > _nodes.Pace.Take(urgency).ClaimTtlMs ? ClaimFate.Stalled
        : _nodes.Now.MonotonicMs - claim.BeganMs > _nodes.Pace.Take(urgency).FetchMostMs ? ClaimFate.Overdue
        : ClaimFate.Counted;

    private (bool, bool, Standing, int) Preference(int holder)
    {
        var node = _places[holder];
        return node < 0
            ? (true, false, default, holder) : (false, _nodes.OnProbation[node], _nodes.Standings[node], holder);
    }

    private CopyCounts CountHolders(int slice)
    {
        int durable = 0, recent = 0, online = 0, struck = 0, stayingDurable = 0, stayingRecent = 0;
        _physical = _holders = _sources = 0;
        _shortestAbsence = long.MaxValue;
        // Among equally present replicas in one failure domain, prefer one that is staying and available.
        for (int start = 0, end; start < _order.Length; start = end)
        {
            end = EndOfStanding(start);
            foreach (var holder in _order.AsSpan(start, end - start))
                if (!Leaves(holder, slice) && !IsAway(holder, slice)) Tally(holder, slice, stays: 1);
            foreach (var holder in _order.AsSpan(start, end - start))
                if (Leaves(holder, slice)) Tally(holder, slice, stays: 0);
                else if (IsAway(holder, slice)) Tally(holder, slice, stays: 1);
        }
        return new CopyCounts(_target, durable, recent, online, 0, stayingDurable, stayingRecent) { Struck = struck };

        void Tally(int holder, int slice, int stays)
        {
            if (JudgeCopy(holder, slice) != CopyFate.Counted) return;
            var standing = StandingOf(holder, slice);
            durable++;
            if (stays > 0 && !_nodes.OnProbation[_places[holder]]) _probation.AddEstablished();
            stayingDurable += stays;
            if (standing <= Standing.Recent) recent++;
            if (standing <= Standing.Recent) stayingRecent += stays;
            if (standing <= Standing.Online) online++;
            if (standing == Standing.Recent && _nodes.Struck[_places[holder]]) struck++;
        }
    }

    private bool IsOnProbation(int holder) => _places[holder] >= 0 && _nodes.OnProbation[_places[holder]];

    private int EndOfStanding(int start)
    {
        var end = start + 1;
        while (end < _order.Length && StandingOf(_order[end]) == StandingOf(_order[start]) &&
            IsOnProbation(_order[end]) == IsOnProbation(_order[start]))
            end++;
        return end;
    }

    private Standing StandingOf(int holder) => _places[holder] < 0 ? Standing.Lost : _nodes.Standings[_places[holder]];

    /// <summary>
    /// Returns the presence of a replica: that of its node, or of its volume if that has been away longer.
    /// </summary>
    public Standing StandingOf(int holder, int slice)
    {
        var node = StandingOf(holder);
        if (!IsAway(holder, slice)) return node;
        var volume = NodeIndex.StandingOf(AwayMs(holder), _nodes.Pace);
        return volume > node ? volume : node;
    }

    /// <summary>Whether the holder reports that the slice's volume is unavailable.</summary>
    public bool IsAway(int holder, int slice) =>
        !Model.Holders[holder].Away.IsEmpty && Model.Holders[holder].Away.Contains(slice);

    /// <summary>Returns how long the holder's volume has been unavailable, at least 1 ms.</summary>
    public long AwayMs(int holder)
    {
        var awayMs = _nodes.Now.UnixMs - Model.Holders[holder].AwaySinceMs;
        // A date from a clock that was ahead must not keep a missing volume counted until that date.
        return awayMs < -_nodes.Pace.ClockSkewMs ? -awayMs : Math.Max(1, awayMs);
    }

    /// <summary>Whether the owner wants the space back. Such a replica counts, but needs a replacement.</summary>
    private bool Leaves(int holder, int slice) =>
        _places[holder] >= 0 && _nodes.Nodes[_places[holder]].Draining ||
        Model.Holders[holder].Releasing.Contains(slice);

    private CopyFate JudgeCopy(int holder, int slice)
    {
        var statement = Model.Holders[holder];
        var node = _places[holder];
        if (!statement.Verified.Contains(slice))
        {
            if (statement.Trash.Contains(slice)) NoteTrash(node);
            return _fates[holder] = CopyFate.NotHolding;
        }
        _holders++;
        if (node < 0) return _fates[holder] = CopyFate.NoRecord;
        _nodes.MarkHolding(node);
        // A replica that failed an audit is not a source either.
        if (FailedAuditMs(holder, slice) > 0) return _fates[holder] = CopyFate.FailedAudit;
        var absent = IsAway(holder, slice) ? Math.Max(AwayMs(holder), _nodes.AbsentMs[node]) : _nodes.AbsentMs[node];
        _shortestAbsence = Math.Min(_shortestAbsence, absent);
        if (absent == 0 && node != _nodes.Self) _sources++;
        return _fates[holder] = CountedFate(node, StandingOf(holder, slice), Leaves(holder, slice));
    }

    /// <summary>Returns when a replica failed this node's audit, in Unix milliseconds, or 0.</summary>
    public long FailedAuditMs(int holder, int slice)
    {
        var failed = _nodes.View.FailedAudits;
        return failed.IsEmpty ? 0
            : failed.GetValueOrDefault(new CopyKey(Model.Holders[holder].Node, Model.Entry.ModelId, slice));
    }

    private void NoteTrash(int node)
    {
        if (node < 0) return;
        _holders++;
        _shortestAbsence = Math.Min(_shortestAbsence, _nodes.AbsentMs[node]);
        // This includes the local node, which can restore a slice from its own trash.
        if (_nodes.AbsentMs[node] == 0) _sources++;
    }

    private CopyFate CountedFate(int node, Standing standing, bool leaves)
    {
        if (standing == Standing.Lost) return CopyFate.Lost;
        if (standing == Standing.OverGrace) return CopyFate.OverGrace;
        if (_nodes.OnProbation[node] && _probation.Left <= 0) return CopyFate.Probation;
        if (!leaves) _physical++;
        if (_nodes.CountedClash(node, out _) >= 0) return CopyFate.Duplicate;
        if (_nodes.OnProbation[node]) _probation.Add();
        _nodes.MarkCounted(node);
        // A departing replica leaves its failure domain open for the replacement.
        if (!leaves) _nodes.MarkOccupied(node);
        return CopyFate.Counted;
    }

    private void CountClaims(int slice, Urgency urgency, bool withOwnClaim)
    {
        _valid.Clear();
        for (var i = FirstClaim(slice); i < Model.Claims.Length && Model.Claims[i].Slice == slice; i++)
        {
            var claim = Model.Claims[i];
            if (!withOwnClaim && claim.Node == _nodes.View.Self) continue;
            var node = _nodes.Find(claim.Node);
            var fate = Judge(claim, node, urgency);
            if (fate == ClaimFate.Counted) _valid.Add((claim, node));
            // Do not wait for the turn of a node that has already let its claim lapse.
            else if (fate is ClaimFate.Stalled or ClaimFate.Overdue or ClaimFate.Disproved) _nodes.MarkIdle(node);
        }
        if (_valid.Count > 1) _valid.Sort(static (a, b) => a.Claim.IsBetterThan(b.Claim) ? -1 : a == b ? 0 : 1);
        // Compute the limit before the claims of established nodes mark them as occupied.
        if (_valid.Exists(_isOnProbation)) _probation.Max();
        _valid.RemoveAll(_doesNotFit);
    }

    /// <summary>
    /// Only the best claim per failure domain counts, because the other replicas would not count either.
    /// </summary>
    private bool DoesNotFit((SliceClaim Claim, int Node) claim)
    {
        if (_nodes.OccupiedClash(claim.Node, out _) >= 0) return true;
        if (_nodes.OnProbation[claim.Node])
        {
            var isOneTooMany = _probation.Left <= 0;
            _probation.Add();
            if (isOneTooMany) return true;
        }
        _nodes.MarkOccupied(claim.Node);
        _nodes.MarkHolding(claim.Node);
        return false;
    }
}
