using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>
/// Measures the cost of reconciling two sets, both when they are equal and when one has missed records. The records
/// themselves and the frame overhead are not counted.
/// </summary>
internal static class ReconcileTrial
{
    private const uint Today = 20_800;

    public static void Run(ulong seed, int records, SortedDictionary<string, long> figures)
    {
        var random = new SplitMix64(seed);
        // Leases are all renewed within a day; a catalogue is spread over a thousand days.
        foreach (var (name, days) in new[] { ("leases", 2), ("catalogue", 1_000) })
        {
            var (ours, theirs) = (new RecordReconciliationIndex(), new RecordReconciliationIndex());
            for (var i = 0; i < records; i++)
            {
                var item = CreateItem(random, Today - (uint)random.NextBelow(days));
                ours.Add(item);
                theirs.Add(item);
            }
            figures[$"{name}: equal, bytes"] = Compare(ours, theirs).Bytes;
            figures[$"{name}: still equal, bytes"] = CompareTwice(ours, theirs);
            var missed = 0;
            foreach (var goal in new[] { 100, 1_000, Math.Max(2_000, records / 10) })
            {
                // Records published on the day that the other side was offline.
                for (; missed < goal; missed++) ours.Add(CreateItem(random, Today + 1));
                AddFigures(figures, $"{name}: a day with {goal} missed", Compare(ours, theirs), goal);
            }
            for (var i = 0; i < 100; i++) theirs.Add(CreateItem(random, Today - (uint)random.NextBelow(days)));
            // Simulates a few lost renewals scattered among many.
            var scattered = new RecordReconciliationIndex();
            for (long at = 0; at < theirs.Count; at++) scattered.Add(theirs.GetAt(at));
            for (var i = 0; i < 100; i++) scattered.Remove(theirs.GetAt(random.NextBelow(theirs.Count)));
            AddFigures(figures, $"{name}: 100 missed anywhere", Compare(theirs, scattered), 100);
        }
    }

    private static void AddFigures(
        SortedDictionary<string, long> figures, string name, (long Bytes, int Messages) cost, int missed)
    {
        figures[$"{name}, bytes"] = cost.Bytes;
        figures[$"{name}, bytes per record"] = cost.Bytes / missed;
        figures[$"{name}, messages"] = cost.Messages;
    }

    private static RecordIndexItem CreateItem(SplitMix64 random, uint day)
    {
        var id = new byte[32];
        random.Fill(id);
        return new RecordIndexItem(day, new Hash256(id));
    }

    private static long CompareTwice(RecordReconciliationIndex ours, RecordReconciliationIndex theirs)
    {
        var (initiator, responder) = (new RecordSetReconciler(ours), new RecordSetReconciler(theirs));
        Exchange(initiator, responder, 1);
        return Exchange(initiator, responder, 2).Bytes;
    }

    private static (long Bytes, int Messages) Compare(RecordReconciliationIndex ours, RecordReconciliationIndex theirs)
    {
        var (initiator, responder) = (new RecordSetReconciler(ours), new RecordSetReconciler(theirs));
        var (bytes, messages) = (0L, 0);
        // Run as many sessions as needed.
        for (ulong session = 1; ; session++)
        {
            var (sessionBytes, sessionMessages) = Exchange(initiator, responder, session);
            (bytes, messages) = (bytes + sessionBytes, messages + sessionMessages);
            if (!initiator.IsOpen) return (bytes, messages);
        }
    }

    private static (long Bytes, int Messages) Exchange(
        RecordSetReconciler initiator, RecordSetReconciler responder, ulong session)
    {
        var message = initiator.Start(session, RangeFingerprintKey.DeriveSalt(new byte[32], session));
        var (bytes, messages) = (0L, 0);
        while (true)
        {
            (bytes, messages) = (bytes + message.CalculateSize(), messages + 1);
            var answer = responder.Handle(message);
            (bytes, messages) = (bytes + answer.Reply!.CalculateSize(), messages + 1);
            var step = initiator.Handle(answer.Reply);
            bytes += 32L * (step.ToWant.Count + answer.ToWant.Count);
            if (step.Reply is null) return (bytes, messages);
            message = step.Reply;
        }
    }
}
