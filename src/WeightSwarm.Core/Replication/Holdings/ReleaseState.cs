using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The state of this node that affects releases.</summary>
/// <param name="Forbidden">The reason why it may not release anything, or null if it may.</param>
/// <param name="ClockSuspect">Whether the wall clock is unreliable, in which case no deadline counts as passed.</param>
/// <param name="MonitorsCut">Whether fewer than half of its monitors are reachable.</param>
/// <param name="Neighbours">Number of neighbours in the overlay.</param>
internal readonly record struct ReleaseCircumstances(
    string? Forbidden, bool ClockSuspect, bool MonitorsCut, int Neighbours);

/// <summary>The status of one release, for display.</summary>
/// <param name="Model">The model id.</param>
/// <param name="Slice">The slice index.</param>
/// <param name="Reason">The reason for the release.</param>
/// <param name="Phase">The current phase.</param>
/// <param name="DueInMs">Time until the phase may end.</param>
/// <param name="Copies">Number of replicas elsewhere according to the view.</param>
/// <param name="Needed">Number of replicas required elsewhere.</param>
/// <param name="Words">Describes what the release is waiting for.</param>
public sealed record ReleaseReport(
    Hash256 Model, int Slice, ReleaseReason Reason, ReleasePhase Phase, long DueInMs, int Copies, int Needed,
    string Words);

/// <summary>
/// Manages this node's releases: starts them for owner demands and surplus replicas, advances each with
/// <see cref="ReleaseRule"/>, and performs the resulting actions.
/// </summary>
internal sealed class ReleaseState(
    NodeId self, Outbox outbox, ReplicationState replication, ReadOnlyMemory<byte> secret, SplitMix64 random,
    Publisher publisher)
{
    /// <summary>Maximum number of open intents, which limits the damage that one mistake can do.</summary>
    public const int MaxPending = 32;

    /// <summary>Maximum number of open intents that are trims.</summary>
    public const int MaxTrims = 8;

    private readonly SortedDictionary<(Hash256 Model, int Slice), Release> _releases = [];
    private readonly SortedSet<(Hash256 Model, int Slice)> _recalled = [];
    private readonly ReleaseWishes _wishes = new(self, replication, random);
    private ImmutableArray<ReleaseDemand> _demands = [];
    private int _pending, _pendingTrims;

    /// <summary>Whether there is work to do between planner passes.</summary>
    public bool IsBusy => _releases.Count > 0 || _recalled.Count > 0;

    /// <summary>Whether the passage of time alone can change which slices are released.</summary>
    public bool MayChange => IsBusy || _demands.Length > 0 || _wishes.IsWaiting;

    public void Demanded(ImmutableArray<ReleaseDemand> demands) => _demands = demands;

    /// <summary>Marks an intent left over from an earlier run for withdrawal.</summary>
    public void Recall(Hash256 model, int slice) => _recalled.Add((model, slice));

    /// <summary>Returns the issue time of this node's pending intent for a slice in Unix milliseconds, or 0.</summary>
    public long TicketOf(Hash256 model, int slice) =>
        _releases.TryGetValue((model, slice), out var release) && release.IsPending ? release.Ticket.IssuedMs : 0;

    /// <summary>Returns the status of every release, ordered by model and slice.</summary>
    public ImmutableArray<ReleaseReport> Report(SwarmView? view, Instant now)
    {
        if (view is null) return [];
        var reader = new ReleaseFactsReader(view, self, now);
        return [.. _releases.Values.Select(release =>
        {
            var facts = reader.Of(release.Model, release.Slice);
            return new ReleaseReport(release.Model, release.Slice, release.Reason, release.Phase,
                Math.Max(0, release.DueMs - now.MonotonicMs), facts is null ? 0 : ReleaseRule.Visible(facts),
                facts?.Needed(release.Reason) ?? 0, release.Words);
        })];
    }

    /// <summary>Re-evaluates which slices to release. Runs about as often as the planner.</summary>
    public void Plan(SwarmView view, ReleaseCircumstances own, Instant now)
    {
        _wishes.Choose(view, _demands, own, now);
        foreach (var (key, wish) in _wishes.All)
        {
            if (_releases.TryGetValue(key, out var known))
            {
                if (known.Reason == wish.Reason || known.IsPending) continue;
                _releases[key] = known with { Reason = wish.Reason };
            }
            else
                _releases[key] = new Release
                {
                    Model = key.Model,
                    Slice = key.Slice,
                    Reason = wish.Reason,
                    DueMs = now.MonotonicMs + wish.DelayMs,
                };
        }
        replication.OwnerWants(_wishes.OfOwners());
    }

    /// <summary>
    /// Advances releases, safest first because the number of open intents is limited. Between planner passes only
    /// announced releases advance, so that thousands of waiting ones are not examined every second.
    /// </summary>
    public void Update(SwarmView view, ReleaseCircumstances own, bool planned, Instant now)
    {
        TakeBack(view.Policy.Pace);
        if (_releases.Count == 0 || !planned && _pending == 0) return;
        var reader = new ReleaseFactsReader(view, self, now);
        var rule = Rule(view);
        var order = _releases.Values.Where(r => planned || r.IsPending)
            .Select(r => (Release: r, Facts: reader.Of(r.Model, r.Slice)))
            .OrderByDescending(r => r.Facts is { } facts
                ? ReleaseRule.Visible(facts) - facts.Needed(r.Release.Reason) : int.MinValue);
        foreach (var (release, facts) in order.ToList())
            Move(release, With(release, facts, own, now), view.Policy.Pace, rule, now);
    }

    /// <summary>
    /// Handles the end of a challenge and advances the release immediately, while the proofs are fresh.
    /// </summary>
    public void Received(
        CoreInput.ReceiptArrived receipt, SwarmView? view, ReleaseCircumstances own, Instant now)
    {
        var key = (receipt.Model, receipt.Slice);
        if (view is null || !_releases.TryGetValue(key, out var release)) return;
        if (release.Phase != ReleasePhase.Collecting || receipt.Nonce != NonceOf(release, receipt.Holder)) return;
        var received = ReleaseRule.Receive(release, receipt.Holder, receipt.Outcome, receipt.TicketMs);
        _releases[key] = received;
        var facts = new ReleaseFactsReader(view, self, now).Of(receipt.Model, receipt.Slice);
        Move(received, With(received, facts, own, now), view.Policy.Pace, Rule(view), now);
    }

    private const string Unknown = "the model is not in the catalogue, or this node has only just started to track it";

    private ReleaseRule Rule(SwarmView view) => new(self, view.Policy.Pace, random);

    /// <summary>
    /// Adds the facts that are not in the view. No node can prove a slice of an unknown entry, so such a slice is
    /// released only at a deadline.
    /// </summary>
    private ReleaseFacts With(Release release, ReleaseFacts? facts, ReleaseCircumstances own, Instant now)
    {
        var wish = _wishes.Of(release.Model, release.Slice);
        var known = facts ?? new ReleaseFacts { Target = 1, Holders = [] };
        return known with
        {
            Wanted = wish is not null && replication.Releasable(release.Model).Contains(release.Slice),
            OwnerWins = !own.ClockSuspect && wish?.DeadlineUnixMs is { } deadline && now.UnixMs >= deadline,
            Forbidden = own.Forbidden ?? (facts is null ? Unknown : wish?.Forbidden),
            MonitorsCut = own.MonitorsCut,
            Neighbours = own.Neighbours,
            MayAnnounce = _pending < MaxPending &&
                (release.Reason != ReleaseReason.Trim || _pendingTrims < MaxTrims),
        };
    }

    private void Move(Release release, ReleaseFacts facts, Pace pace, ReleaseRule rule, Instant now)
    {
        var key = (release.Model, release.Slice);
        var (next, act) = rule.Next(release, facts, now);
        Count(release, -1);
        Count(next, 1);
        _releases[key] = next;
        switch (act)
        {
            case ReleaseAct.Announce: PublishIntent(next, pace, new V1.ReleaseIntent()); break;
            case ReleaseAct.Withdraw: PublishIntent(next, pace, new V1.ReleaseIntent { Cancelled = true }); break;
            case ReleaseAct.Ask: Ask(next, pace); break;
            case ReleaseAct.Drop: _releases.Remove(key); break;
            case ReleaseAct.GiveUp: GiveUp(next, ReleaseRule.Proven(next, facts), unproven: false, pace, now); break;
            case ReleaseAct.GiveUpUnproven:
                var left = ReleaseRule.Visible(facts);
                PublishIntent(next with { Ticket = new ReleaseTicket(now.UnixMs, self) }, pace,
                    new V1.ReleaseIntent { Unproven = true, CopiesLeft = (uint)left });
                GiveUp(next, left, unproven: true, pace, now);
                break;
        }
    }

    private void Count(Release release, int by)
    {
        if (!release.IsPending) return;
        _pending += by;
        if (release.Reason == ReleaseReason.Trim) _pendingTrims += by;
    }

    private void Ask(Release release, Pace pace)
    {
        foreach (var holder in release.Asked)
            outbox.Add(new CoreOutput.AskReceipt(
                holder, release.Model, release.Slice, NonceOf(release, holder), pace.ReceiptMs));
    }

    /// <summary>
    /// Publishes the holding, then moves the data to the trash. The intent is left to expire, since it only makes other
    /// nodes more cautious.
    /// </summary>
    private void GiveUp(Release release, int copiesLeft, bool unproven, Pace pace, Instant now)
    {
        Count(release, -1);
        _releases.Remove((release.Model, release.Slice));
        replication.GiveUp(release.Model, release.Slice, pace, now);
        outbox.Add(new CoreOutput.MoveToTrash(release.Model, release.Slice, release.Reason, copiesLeft, unproven));
    }

    private void PublishIntent(Release release, Pace pace, V1.ReleaseIntent body)
    {
        body.TicketMs = (ulong)release.Ticket.IssuedMs;
        body.Reason = ReleaseWishes.Word(release.Reason);
        publisher.Publish(RecordKind.ReleaseIntent, RecordBodies.SliceSubject(release.Model, release.Slice), body,
            pace.IntentTtlMs);
    }

    private void TakeBack(Pace pace)
    {
        foreach (var (model, slice) in _recalled)
            if (TicketOf(model, slice) == 0)
                publisher.Publish(RecordKind.ReleaseIntent, RecordBodies.SliceSubject(model, slice),
                    new V1.ReleaseIntent { Cancelled = true }, pace.IntentTtlMs);
        _recalled.Clear();
    }

    // The nonce is unpredictable to the holder, stable within an attempt, and different for each attempt.
    private Nonce NonceOf(Release release, NodeId holder) => Nonce.Derive(
        secret.Span, release.Ticket.IssuedMs, release.Model, release.Slice, holder);
}
