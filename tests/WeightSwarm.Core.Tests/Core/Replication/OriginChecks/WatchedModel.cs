using Google.Protobuf;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Replication.OriginChecks;

/// <summary>Simulates the holders of one model with instant gossip, real timings and virtual time.</summary>
internal sealed class WatchedModel
{
    private static readonly CatalogueEntry _entry =
        TestRecords.EntryValue("org/model") with { Origin = "https://hub.example/org/model/resolve/main/" };

    private readonly GossipRecordSet _records = new(TestRecords.Network, TestRecords.Founder);
    private readonly SwarmViewBuilder _views = new(TestRecords.Founder.Id);
    private readonly OriginCheckScheduler[] _schedulers;
    private ulong _seq;

    public WatchedModel(int holders, int copies = 5)
    {
        Holders = [.. Enumerable.Range(1, holders).Select(number => new SimKey(7, number))
            .OrderBy(key => OriginAvailabilityVerdict.ComputeScore(_entry.ModelId, key.Id))];
        _schedulers = [.. Holders.Select(_ => new OriginCheckScheduler())];
        Offer(TestRecords.Charter(
            TestRecords.Founder, new ReplicationPolicy(copies, TimingProfile.Real, FailureDomainRule.Node, 1 << 30)));
        Offer(TestRecords.CreateSigned(
            TestRecords.Founder, RecordKind.Entry, Id, RecordBodyCodec.MapEntry(_entry), 400 * Day));
        // Holdings bypass the record set so that they need no renewals.
        var holding = new V1.Holding { Verified = ByteString.CopyFrom(SliceSet.All(4).ToBitmap()) };
        foreach (var key in Holders)
            _views.OnAccepted(TestRecords.CreateSigned(key, RecordKind.Holding, Id, holding), Now);
    }

    public static byte[] Id => _entry.ModelId.ToArray();

    /// <summary>The holders, ordered by hash score.</summary>
    public IReadOnlyList<SimKey> Holders { get; }

    public Instant Now { get; private set; } = TestRecords.Now;

    /// <summary>
    /// The origin state that a holder observes, by its index. Null if the holder is offline or does not support origin
    /// checks.
    /// </summary>
    public Func<int, OriginStatus?> ObservedState { get; set; } = _ => OriginStatus.There;

    /// <summary>The checks made so far, with their times in Unix milliseconds.</summary>
    public List<(int Holder, long AtMs)> Checks { get; } = [];

    /// <summary>Whether a holder, by its index, suspects that the model has left its origin.</summary>
    public Func<int, bool> IsSuspected { get; set; } = _ => false;

    public IEnumerable<Record> Records => _records.Records;

    public SwarmView View => _views.Build(_ => null, [])!;

    public OriginStatus? Verdict => View.Models[0].Origin.Verdict?.State;

    public int Target => View.Models[0].GetTarget(View.Policy);

    private static long Day => TestRecords.Day;

    public void Restart(int holder) => _schedulers[holder] = new OriginCheckScheduler();

    /// <summary>Publishes a report; fails unless it is accepted.</summary>
    public void Report(SimKey author, byte[] subject, IMessage body) => Offer(
        TestRecords.CreateSigned(
            author, RecordKind.OriginReport, subject, body, TimingProfile.Real.LeaseTtlMs, ++_seq, Now.UnixMs));

    /// <summary>Advances time and returns the sequence of verdicts.</summary>
    public List<OriginStatus?> Advance(long ms)
    {
        List<OriginStatus?> verdicts = [Verdict];
        for (var end = Now.UnixMs + ms; Now.UnixMs < end; Now = Now.Plus(10 * TestRecords.Minute))
        {
            foreach (var record in _records.Expire(Now)) _views.OnExpired(record, Now);
            for (var holder = 0; holder < Holders.Count; holder++) RunScheduler(holder);
            if (Verdict != verdicts[^1]) verdicts.Add(Verdict);
        }
        return verdicts;
    }

    private void RunScheduler(int holder)
    {
        var (scheduler, key) = (_schedulers[holder], Holders[holder]);
        HashSet<Hash256> suspects = IsSuspected(holder) ? [_entry.ModelId] : [];
        if (ObservedState(holder) is not { } state
            || scheduler.TakeTasks(View with { Self = key.Id }, Now, suspects) is not [var task])
            return;
        if (task.IsCheck) Checks.Add((holder, Now.UnixMs));
        if ((task.IsCheck ? scheduler.OnChecked(task, state, "", TimingProfile.Real, Now) : task.Own) is { } finding)
            Report(key, Id, OriginAvailabilityCodec.Write(finding));
    }

    private void Offer(Record record)
    {
        Assert.Equal(AddRecordResult.Accepted, _records.Offer(record, Now));
        _views.OnAccepted(record, Now);
    }
}
