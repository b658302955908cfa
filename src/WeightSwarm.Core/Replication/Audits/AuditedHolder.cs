using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// The evidence about one other node's copies, and the rules for when this node must ask for more. It asks for a model
/// that has never been proved, for any model if no proof has been seen for a day and a half, and again for a replica
/// that went unanswered. Only proving that same replica ends a silence, or a node could store one slice and advertise
/// all. Times are monotonic, except in <see cref="History"/> and where the name says Unix.
/// </summary>
internal sealed class AuditedHolder(NodeId id, HolderAuditHistory history, SplitMix64 random)
{
    private readonly SortedSet<Hash256> _advertised = [];

    // The advertised models that have never been proved, each with the time at which this node asks for it.
    private readonly SortedDictionary<Hash256, long> _unproved = [];

    // Those of them that other auditors have reported, and the latest pass of any model that they have.
    private readonly SortedSet<Hash256> _reported = [];
    private long _reportedUnixMs;

    // Where in an audit window this node asks, so that the other nodes do not all ask together.
    private readonly ulong _windowDraw = random.Next();
    private NodeView? _node;
    private long _notBeforeMs = long.MinValue;
    private int _retries;

    // Whether the last challenge found no connection.
    private bool _isCutOff;

    public NodeId Id => id;

    public HolderAuditHistory History { get; private set; } = history;

    /// <summary>When this node next challenges the holder; <see cref="long.MaxValue"/> for never.</summary>
    public long DueMs { get; private set; } = long.MaxValue;

    public bool HoldsNothing => _advertised.Count == 0;

    /// <summary>Whether another auditor's report could prove one of the holder's models.</summary>
    public bool AwaitsReport => _unproved.Count > 0 && !IsSilent;

    private bool IsSilent => History.Unanswered is { IsConfirmed: true };

    public bool Advertises(Hash256 model) => _advertised.Contains(model);

    /// <summary>Records a new or changed holding. Unless it is proved, it is audited at the given time.</summary>
    public void OnHolding(Hash256 model, long turnMs)
    {
        _advertised.Add(model);
        if (History.Models.Contains(model)) return;
        _unproved.TryAdd(model, turnMs);
        if (History.Unanswered is null) _notBeforeMs = Math.Min(_notBeforeMs, turnMs);
    }

    public void OnHoldingGone(Hash256 model)
    {
        _advertised.Remove(model);
        _unproved.Remove(model);
        _reported.Remove(model);
    }

    /// <summary>Records another auditor's result. If this node is waiting for an answer, it asks again.</summary>
    public void OnReported(Hash256 model, long passedUnixMs, Func<long> drawTurnMs)
    {
        if (passedUnixMs > _reportedUnixMs && passedUnixMs > History.Unanswered?.SinceMs)
            _notBeforeMs = Math.Min(_notBeforeMs, drawTurnMs());
        _reportedUnixMs = Math.Max(_reportedUnixMs, passedUnixMs);
        if (_unproved.ContainsKey(model)) _reported.Add(model);
    }

    /// <summary>
    /// Records the holder's current state; null if it is no member. A holder that has returned or published a new
    /// description, as it does when a pause ends, is asked at this node's next turn, whatever the backoff.
    /// </summary>
    public void OnNode(NodeView? node, Func<long> drawTurnMs)
    {
        var hasReturned = _node is { AbsentSinceMs: not null } && node is { AbsentSinceMs: null };
        var hasChanged = node is not null && node.DescribedMs != _node?.DescribedMs;
        if (hasReturned) (_notBeforeMs, _retries) = (drawTurnMs(), 0);
        else if (hasChanged && History.Unanswered is not null) (_notBeforeMs, _retries) = (drawTurnMs(), 0);
        _node = node;
    }

    /// <summary>
    /// Accepts what other auditors have reported, unless this node's own audits say otherwise or must come first.
    /// With <paramref name="needsOwnProof"/>, a holder that can be asked must have answered this node once.
    /// </summary>
    public void AcceptReports(bool needsOwnProof)
    {
        var canAsk = _node is { AbsentSinceMs: null } && !_isCutOff;
        var hasAnsweredIfNeeded = History.HasAnswered || !needsOwnProof;
        var isNotContradicted = History.Unanswered is not { } unanswered || _reportedUnixMs > unanswered.SinceMs;
        var accepts = canAsk ? History.Unanswered is null && hasAnsweredIfNeeded : isNotContradicted;
        var isNews = _reported.Count > 0 || _reportedUnixMs > History.ProvedMs;
        if (!accepts || !isNews) return;

        History = History with
        {
            ProvedMs = Math.Max(History.ProvedMs, _reportedUnixMs),
            Models = History.Models.Union(_reported),
            Unanswered = null,
        };
        foreach (var model in _reported) _unproved.Remove(model);
        _reported.Clear();
    }

    /// <summary>
    /// Recomputes <see cref="DueMs"/>. An old proof is not renewed before <paramref name="quietUntilMs"/>.
    /// </summary>
    public void Schedule(bool isApproved, long quietUntilMs, TimingProfile timings, Instant now)
    {
        var isKnownPause = IsSilent && _node is { IsPaused: true };
        if (_node is not { AbsentSinceMs: null } || HoldsNothing || isKnownPause)
        {
            DueMs = long.MaxValue;
            return;
        }

        var wantedMs = History.Unanswered is not null ? long.MinValue
            : Math.Max(quietUntilMs, now.MonotonicMs + GetRenewalUnixMs(timings) - now.UnixMs);
        if (!isApproved && !_node.IsPaused && _unproved.Count > 0 && !IsSilent)
            wantedMs = Math.Min(wantedMs, _unproved.Values.Min());
        DueMs = Math.Max(wantedMs, _notBeforeMs);
    }

    /// <summary>Chooses the replica to challenge now; null if the holder has none that can be audited.</summary>
    public ReplicaKey? ChooseReplica(SwarmView view, Instant now)
    {
        if (History.Unanswered is { } unanswered && IsAuditable(view, unanswered.Copy)) return unanswered.Copy;

        var models = _unproved.Where(model => model.Value <= now.MonotonicMs).OrderBy(model => model.Value)
            .Select(model => model.Key);
        if (History.Unanswered is not null || IsStale(view.Policy.Timings, now))
            models = models.Concat(_advertised.OrderBy(_ => random.Next()));
        foreach (var model in models)
        {
            var slices = view.Find(model)?.Holders.BinarySearch(id)?.Verified.Slices ?? [];
            List<ReplicaKey> copies =
                [.. slices.Select(slice => new ReplicaKey(id, model, slice)).Where(copy => IsAuditable(view, copy))];
            if (copies.Count > 0) return copies[(int)random.NextBelow(copies.Count)];
        }

        return null;
    }

    /// <summary>Stops further challenges until the open one has ended.</summary>
    public void AwaitAnswer() => _notBeforeMs = long.MaxValue;

    /// <summary>Delays the next challenge, for twice as long as last time, up to an audit period.</summary>
    public void BackOff(TimingProfile timings, Instant now) =>
        _notBeforeMs = now.MonotonicMs + Backoff.Compute(timings.AuditRetryMs, _retries++, timings.AuditMs);

    /// <summary>Records a passed audit. Returns true if other nodes are probably waiting for this proof too.</summary>
    public bool OnPassed(ReplicaKey copy, SwarmView view, bool isApproved, Instant now)
    {
        var timings = view.Policy.Timings;
        var isFirst = !isApproved && !History.Models.Contains(copy.Model);
        var isAwaited = isFirst || (History.Unanswered is null && IsStale(timings, now));
        History = History with { HasAnswered = true, Models = History.Models.Add(copy.Model) };
        var owesAnother = History.Unanswered is { Copy: var owed } && owed != copy && IsAuditable(view, owed);
        if (!owesAnother) History = History with { ProvedMs = now.UnixMs, Unanswered = null };

        _unproved.Remove(copy.Model);
        _reported.Remove(copy.Model);
        (_isCutOff, _retries) = (false, 0);
        _notBeforeMs = now.MonotonicMs + AuditTimeWindows.GetRoutineGapMs(timings);
        return isAwaited;
    }

    /// <summary>Records an audit that ended without a proof, whoever is to blame.</summary>
    public void OnUnproved(ReplicaKey copy, bool isCutOff, TimingProfile timings, Instant now)
    {
        _isCutOff = isCutOff;
        BackOff(timings, now);
        // The holder's other models go first next time.
        if (_unproved.ContainsKey(copy.Model)) _unproved[copy.Model] = _notBeforeMs;
    }

    /// <summary>
    /// Records that the holder is to blame for a missing proof. The silence is confirmed by another one after
    /// <see cref="TimingProfile.OnlineMs"/>. A holder that was switched off has been reported as offline by then.
    /// </summary>
    public void OnUnanswered(ReplicaKey copy, TimingProfile timings, Instant now)
    {
        if (History.Unanswered is { } earlier)
        {
            var isConfirmed = earlier.IsConfirmed || Math.Abs(now.UnixMs - earlier.SinceMs) >= timings.OnlineMs;
            History = History with { Unanswered = earlier with { IsConfirmed = isConfirmed } };
            return;
        }

        // A node that nobody has asked for long keeps a third of its grace period, and one that has announced a pause
        // is believed this once.
        var provedMs = Math.Max(History.ProvedMs, now.UnixMs - timings.GraceMs * 2 / 3);
        provedMs = Math.Min(now.UnixMs, Math.Max(provedMs, _node?.PausedSinceMs ?? 0));
        History = History with { ProvedMs = provedMs, Unanswered = new(copy, now.UnixMs, IsConfirmed: false) };
    }

    /// <summary>Whether the holder's routine auditors should have reported a newer proof by now.</summary>
    public bool IsStale(TimingProfile timings, Instant now) => now.UnixMs >= GetRenewalUnixMs(timings);

    /// <summary>Forgets the models that are no longer advertised, and a proof from a clock that was ahead.</summary>
    public void Prune(Instant now)
    {
        var gone = _node is { AbsentSinceMs: null } ? History.Models.Except(_advertised) : [];
        History = History with { Models = History.Models.Except(gone) };
        if (History.ProvedMs > now.UnixMs) (History, _reportedUnixMs) = (History with { ProvedMs = 0 }, 0);
    }

    // In an audit window, so that the holder's disks can stay spun down in between.
    private long GetRenewalUnixMs(TimingProfile timings)
    {
        var window = AuditTimeWindows.GetWindow(History.ProvedMs + timings.AuditMs * 3 / 2, timings) + 1;
        return AuditTimeWindows.GetStartMs(window, timings)
            + (long)Math.BigMul(_windowDraw, (ulong)AuditTimeWindows.GetLengthMs(0, timings), out _);
    }

    private static bool IsAuditable(SwarmView view, ReplicaKey copy) =>
        view.IsAdvertised(copy) && !view.FailedAudits.ContainsKey(copy);
}
