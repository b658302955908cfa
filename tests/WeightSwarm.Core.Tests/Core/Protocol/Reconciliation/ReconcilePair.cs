using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Core.Protocol.Reconciliation;

/// <summary>Two nodes that reconcile in memory. Asserts the protocol limits on every message.</summary>
internal sealed class ReconcilePair
{
    private readonly Dictionary<Hash256, RecordIndexItem> _known = [];
    private readonly Side _initiator = new();
    private readonly Side _responder = new();
    private ulong _session;

    public ReconcilePair(IEnumerable<RecordIndexItem> first, IEnumerable<RecordIndexItem> second)
    {
        foreach (RecordIndexItem item in first) AddItem(_initiator, item);
        foreach (RecordIndexItem item in second) AddItem(_responder, item);
    }

    public int Messages { get; private set; }

    public int Bytes { get; private set; }

    public int Rounds => _initiator.Reconciler.Rounds;

    public RecordReconciliationIndex Initiator => _initiator.Index;

    public RecordReconciliationIndex Responder => _responder.Index;

    public int LastPushed { get; private set; }

    public int LastWanted { get; private set; }

    /// <summary>Runs one session, transferring pushed and wanted items, and returns its outcome.</summary>
    public ReconcileOutcome Run()
    {
        (LastPushed, LastWanted) = (0, 0);
        Reconcile message = _initiator.Reconciler.Start(++_session, DeriveSalt(_session));
        while (true)
        {
            ReconcileStep answer = Handle(_responder, message, _initiator);
            Assert.True(answer.Reply!.Answer);
            ReconcileStep step = Handle(_initiator, answer.Reply, _responder);
            LastPushed += step.ToPush.Count + answer.ToWant.Count;
            LastWanted += step.ToWant.Count + answer.ToPush.Count;
            if (step.Outcome != ReconcileOutcome.Continue) return step.Outcome;
            message = step.Reply!;
        }
    }

    /// <summary>Runs sessions until one completes, and returns the number of sessions.</summary>
    public int RunUntilDone(int maxSessions)
    {
        for (int sessions = 1; sessions <= maxSessions; sessions++)
        {
            if (Run() == ReconcileOutcome.Done) return sessions;
        }
        throw new InvalidOperationException(
            $"after {maxSessions} sessions the sides have {Initiator.Count} and {Responder.Count} items and are not " +
            "done");
    }

    public void AssertEqual(IEnumerable<RecordIndexItem> expected)
    {
        List<RecordIndexItem> sorted = [.. expected];
        sorted.Sort();
        Assert.Equal(sorted.Count, Initiator.Count);
        Assert.Equal(sorted.Count, Responder.Count);
        Assert.True(sorted.SequenceEqual(GetItems(Initiator)), "the initiator's items differ from the expected ones");
        Assert.True(sorted.SequenceEqual(GetItems(Responder)), "the responder's items differ from the expected ones");
    }

    public static byte[] DeriveSalt(ulong session) => RangeFingerprintKey.DeriveSalt(new byte[32], session);

    public static List<RecordIndexItem> GetItems(RecordReconciliationIndex index)
    {
        var items = new List<RecordIndexItem>((int)index.Count);
        for (long i = 0; i < index.Count; i++) items.Add(index.GetAt(i));
        return items;
    }

    private Reconcile Transmit(Reconcile message)
    {
        int size = new Frame { Reconcile = message }.CalculateSize();
        Assert.InRange(size, 1, 64 * 1024);
        Assert.InRange(message.Ranges.Count, 0, ReconcileLimits.MaxRanges);
        Messages++;
        Bytes += size;
        return Reconcile.Parser.ParseFrom(Google.Protobuf.MessageExtensions.ToByteArray(message));
    }

    private ReconcileStep Handle(Side side, Reconcile message, Side peer)
    {
        long maxItemsRead = 2 * side.Index.Count;
        ReconcileStep step = side.Reconciler.Handle(Transmit(message));
        Assert.True(step.Outcome != ReconcileOutcome.Malformed, step.Reason);
        Assert.InRange(step.ItemsRead, 0, maxItemsRead);
        Assert.InRange(step.ToPush.Count, 0, ReconcileLimits.MaxPushPerStep);
        foreach (Hash256 id in step.ToPush) AddItem(peer, _known[id]);
        foreach (Hash256 id in step.ToWant) AddItem(side, _known[id]);
        return step;
    }

    private void AddItem(Side side, RecordIndexItem item)
    {
        Assert.True(side.Index.Add(item), $"{item} was sent to a side that already had it");
        _known[item.Id] = item;
    }

    private sealed class Side
    {
        public Side() => Reconciler = new RecordSetReconciler(Index);

        public RecordReconciliationIndex Index { get; } = new();

        public RecordSetReconciler Reconciler { get; }
    }
}
