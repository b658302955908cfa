using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.Storage.Audits;

/// <summary>
/// Runs the real auditors, reports and rate limit of a network with production timings, in ticks of one virtual second,
/// and records the reads on node 0, the holder. Time starts with one of the holder's rounds.
/// </summary>
internal sealed class AuditedNetwork
{
    public const long Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour, SliceBytes = 1 << 30;

    private const int Models = 190;

    private static readonly TimingProfile _timings = TimingProfile.Real;

    private readonly Member[] _members;
    private readonly ImmutableArray<ModelView> _models;
    private readonly GossipRecordSet _reports = new(TestRecords.Network, TestRecords.Alice);
    private readonly Dictionary<ReplicaKey, long> _auditedMs = [];
    private readonly FakeTimeProvider _time = new();
    private readonly ChallengeRateLimiter _limit;
    private readonly PriorityQueue<(Member Auditor, CoreOutput.AuditChallengeRequest Request), long> _timeouts = new();

    /// <summary>Creates a network whose holder stores all <paramref name="slices"/>, a multiple of 190.</summary>
    public AuditedNetwork(int nodes, int slices, int copies = 1)
    {
        _members = [.. Enumerable.Range(0, nodes).Select(n => new Member(new SimKey(7, n)))];
        _limit = new ChallengeRateLimiter(_time);
        _models = [.. Enumerable.Range(0, Models).Select(n => CreateModel(n, slices / Models, copies))];
        UpdateViews();
    }

    public static NodeId Holder { get; } = new SimKey(7, 0).Id;

    public static long StartMs { get; } = AuditTimeWindows.GetRoundStartMs(Holder, TestRecords.Now.UnixMs, _timings);

    public long ElapsedMs { get; private set; }

    /// <summary>Whether a node is switched on at a time of day, counted from the start of the holder's round.</summary>
    public Func<int, long, bool> IsOn { get; init; } = (_, _) => true;

    /// <summary>Whether nodes are suspended while they are off, so that they do not restart.</summary>
    public bool Suspends { get; init; }

    /// <summary>Whether the holder limits every challenge like one for eight leaves.</summary>
    public bool IsHolderStrict { get; init; }

    /// <summary>When the holder answered an audit.</summary>
    public List<long> Audits { get; } = [];

    /// <summary>Number of challenges that the holder's rate limit dropped.</summary>
    public int Dropped { get; private set; }

    /// <summary>When each node that saved audit results did so.</summary>
    public List<long> Saves { get; } = [];

    /// <summary>When each report was published.</summary>
    public List<long> Reports { get; } = [];

    private Instant Now => new(Day + ElapsedMs, StartMs + ElapsedMs);

    private IEnumerable<ReplicaKey> Copies => _models.SelectMany(
        model => Enumerable.Range(0, model.Entry.Slices).Select(s => new ReplicaKey(Holder, model.Entry.ModelId, s)));

    /// <summary>Counts the unaudited replicas in a sample, for a node that knows only the reports.</summary>
    public int CountUnaudited()
    {
        var freshness = new AuditFreshnessEvaluator(
            _members[1].View, new AuditTracker().Get, auditor => AuditReportCodec.Find(_reports, auditor), Now);
        return Copies.Where((_, n) => n % 37 == 0).Count(copy => !freshness.IsVerified(copy));
    }

    /// <summary>Counts the holder's replicas that no auditor has challenged in the given past time.</summary>
    public int CountNotAuditedFor(long ms) =>
        Copies.Count(copy => !_auditedMs.TryGetValue(copy, out var atMs) || atMs < ElapsedMs - ms);

    public void Run(long ms)
    {
        for (var end = ElapsedMs + ms; ElapsedMs < end; ElapsedMs += _timings.TickMs)
        {
            _time.Advance(TimeSpan.FromMilliseconds(_timings.TickMs));
            if (ElapsedMs % Minute == 0) SwitchNodes();
            while (_timeouts.TryPeek(out var open, out var dueMs) && dueMs <= ElapsedMs)
            {
                _timeouts.Dequeue();
                End(open.Auditor, open.Request, StorageChallengeOutcome.Offline);
            }
            foreach (var member in _members)
                if (member.IsOn) Tick(member);
        }
    }

    private ModelView CreateModel(int number, int slices, int copies) => new(
        SwarmFixture.Model(number, slices, SliceBytes),
        [.. Enumerable.Range(0, copies).Select(n => n == 0 ? 0 : 1 + (number + n) % (_members.Length - 1))
            .Select(n => new ModelSlicesOnNode(_members[n].Key.Id, SliceSet.All(slices), SliceSet.Empty, false))
            .OrderBy(holder => holder.Node)], []);

    private void SwitchNodes()
    {
        _reports.Expire(Now);
        var switched = _members.Where((member, n) => member.IsOn != IsOn(n, ElapsedMs % Day)).ToList();
        foreach (var member in switched)
        {
            (member.IsOn, member.SwitchedMs) = (!member.IsOn, Now);
            if (!member.IsOn || (Suspends && member.Runner is not null)) continue;
            member.Runner = new AuditRunner(member.Key.Id, member.Outbox, new byte[32], _reports);
            member.Runner.Restore(member.Saved);
            if (!Suspends) member.StartedMs = Now.UnixMs;
        }
        if (switched.Count > 0) UpdateViews();
    }

    private void UpdateViews()
    {
        var nodes = _members.ToImmutableSortedDictionary(m => m.Key.Id, m => new NodeView
        {
            Id = m.Key.Id,
            DonatedBytes = 0,
            FreeBytes = 0,
            StartedMs = m.StartedMs,
            AbsentSinceMs = m.IsOn ? null : m.SwitchedMs.MonotonicMs,
        });
        foreach (var member in _members)
            (member.HasNewView, member.View) = (true, new SwarmView
            {
                Version = 1,
                Self = member.Key.Id,
                Policy = ReplicationPolicy.Default with { Domains = FailureDomainRule.Node },
                EpochSalt = default,
                Nodes = nodes,
                Models = _models,
            });
    }

    private void Tick(Member member)
    {
        var (runner, now) = (member.Runner, Now);
        if (runner.BuildReportIfDue(_timings, now) is { } report) Publish(member, report);
        if (!member.HasNewView && runner.NextDueMs > now.MonotonicMs) return;
        member.HasNewView = false;
        runner.Scan(member.View, now);
        runner.Update(member.View, now);
        var outputs = member.Outbox.Drain();
        if (outputs.OfType<CoreOutput.SaveAuditHistoryRequest>().Any()) Saves.Add(ElapsedMs);
        foreach (var output in outputs) Execute(member, output);
    }

    private void Execute(Member member, CoreOutput output)
    {
        switch (output)
        {
            case CoreOutput.SaveAuditHistoryRequest { Audits: { } audits } save:
                member.Saved[save.Copy] = audits;
                break;
            case CoreOutput.AuditChallengeRequest audit when audit.Copy.Holder == Holder
                && !_limit.TryTake(member.Key.Id, IsHolderStrict ? 8 : audit.Leaves):
                Dropped++;
                _timeouts.Enqueue((member, audit), ElapsedMs + audit.TimeoutMs);
                break;
            case CoreOutput.AuditChallengeRequest audit:
                if (audit.Copy.Holder == Holder) Audits.Add(ElapsedMs);
                _auditedMs[audit.Copy] = ElapsedMs;
                End(member, audit, StorageChallengeOutcome.Proven);
                break;
        }
    }

    private void End(Member member, CoreOutput.AuditChallengeRequest audit, StorageChallengeOutcome outcome) =>
        member.Runner.OnAuditEnded(
            new CoreInput.AuditEnded(audit.Copy, audit.Nonce, outcome, ""), member.View, breakerOpen: false, Now);

    private void Publish(Member member, V1.AuditReport report)
    {
        Reports.Add(ElapsedMs);
        Assert.Equal(AddRecordResult.Accepted, _reports.Offer(
            TestRecords.CreateSigned(member.Key, RecordKind.AuditReport, [], report,
                AuditReportCodec.GetTtlMs(_timings), (ulong)Now.UnixMs, Now.UnixMs), Now));
    }

    private sealed class Member(SimKey key)
    {
        public SimKey Key => key;
        public CoreOutbox Outbox { get; } = new();
        public Dictionary<ReplicaKey, ReplicaAuditHistory> Saved { get; } = [];
        public AuditRunner Runner { get; set; } = null!;
        public SwarmView View { get; set; } = null!;
        public bool HasNewView { get; set; }
        public bool IsOn { get; set; }
        public Instant SwitchedMs { get; set; }
        public long StartedMs { get; set; }
    }
}
