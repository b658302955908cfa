using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Core.Protocol.Reconciliation;

public sealed class ReconcilerFuzzTests
{
    private const int Messages = 100_000;
    private const ulong Seed = 21;
    private readonly RecordReconciliationIndex _empty = new();

    [Fact]
    [Trait("takes", "medium")]
    public void Handle_MutatedMessages_NeverThrowsAndNeverExceedsALimit()
    {
        var random = new SplitMix64(Seed);
        List<RecordIndexItem> common = Items.CreateMany(random, 150);
        RecordReconciliationIndex ours = Items.CreateIndex([.. common, .. Items.CreateMany(random, 40)]);
        List<byte[]> seeds = CreateSeedMessages(Items.CreateIndex([.. common, .. Items.CreateMany(random, 40)]), ours);
        var reconciler = new RecordSetReconciler(ours);
        int parsed = 0, malformed = 0;
        for (int i = 0; i < Messages; i++)
        {
            byte[] seed = seeds[(int)random.NextBelow(seeds.Count)];
            Reconcile? message = random.NextBelow(4) == 0
                ? TryParse(MutateBytes(random, seed))
                : MutateFields(random, Reconcile.Parser.ParseFrom(seed));
            if (message is null) continue;
            parsed++;
            if (message.Answer) message.Session = Reopen(reconciler);
            if (!HandleChecked(reconciler, message, ours, $"seed {Seed}, message {i}")) malformed++;
        }
        Assert.True(parsed > Messages / 2, $"only {parsed} of {Messages} mutated messages could be parsed");
        Assert.True(malformed > parsed / 20, $"mutations too mild: {malformed} of {parsed} messages rejected");
        Assert.True(malformed < parsed * 19 / 20, $"mutations too harsh: {malformed} of {parsed} messages rejected");
    }

    [Fact]
    public void Handle_MessagesFullOfRandomRanges_NeverExceedsALimit()
    {
        const ulong seed = 22;
        var random = new SplitMix64(seed);
        List<RecordIndexItem> items = Items.CreateMany(random, 20_000);
        RecordReconciliationIndex index = Items.CreateIndex(items);
        items.Sort();
        for (int i = 0; i < 150; i++)
        {
            Reconcile message = CreateFullMessage(random, items);
            Assert.True(
                HandleChecked(new RecordSetReconciler(index), message, index, $"seed {seed}, message {i}"), "rejected");
        }
    }

    /// <summary>Creates up to 1,000 ranges that end at random items, each with a random valid body.</summary>
    private static Reconcile CreateFullMessage(SplitMix64 random, List<RecordIndexItem> items)
    {
        var message = new Reconcile { Salt = ByteString.CopyFrom(ReconcilePair.DeriveSalt(random.Next())) };
        var ends = new SortedSet<RecordIndexItem>();
        for (long i = 1 + random.NextBelow(1_000); i > 0; i--) ends.Add(items[(int)random.NextBelow(items.Count)]);
        RecordIndexItem at = default;
        foreach (RecordIndexItem end in ends)
        {
            var range = new V1.Range { UntilDays = end.Day - at.Day, UntilId = ByteString.CopyFrom(end.Id.ToArray()) };
            if (random.NextBelow(3) == 0) range.Skip = true;
            else if (random.NextBelow(20) == 0)
                range.Ids = CreateRandomBytes(random, 0, exactly: 32 * (int)random.NextBelow(2));
            else range.Fingerprint = CreateRandomBytes(random, 0, exactly: RangeFingerprint.Size);
            message.Ranges.Add(range);
            at = end;
        }
        return message;
    }

    private bool HandleChecked(
        RecordSetReconciler reconciler, Reconcile message, RecordReconciliationIndex index, string context)
    {
        ReconcileStep step;
        try
        {
            step = reconciler.Handle(message);
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"{context}: {message}", failure);
        }
        Assert.True(step.ItemsRead <= 2 * index.Count, $"{context}: read {step.ItemsRead} items");
        Assert.True(step.ToPush.Count <= index.Count, $"{context}: pushes {step.ToPush.Count}");
        Assert.True(step.ToWant.Count <= 2_048, $"{context}: wants {step.ToWant.Count}");
        if (step.Reply is { } reply)
        {
            Assert.True(reply.Ranges.Count <= ReconcileLimits.MaxRanges, $"{context}: {reply.Ranges.Count} ranges");
            int size = reply.CalculateSize();
            Assert.True(size <= ReconcileLimits.MaxMessageBytes, $"{context}: {size} bytes");
            reply.Answer = false;
            reply.Salt = ByteString.CopyFrom(ReconcilePair.DeriveSalt(1));
            ReconcileStep echoed = new RecordSetReconciler(_empty).Handle(reply);
            Assert.True(
                echoed.Outcome != ReconcileOutcome.Malformed, $"{context}: own reply rejected: {echoed.Reason}");
        }
        return step.Outcome != ReconcileOutcome.Malformed;
    }

    private static ulong Reopen(RecordSetReconciler reconciler)
    {
        if (!reconciler.IsOpen) reconciler.Start(5, ReconcilePair.DeriveSalt(5));
        return 5;
    }

    /// <summary>
    /// Returns the messages of an honest session, plus one with range shapes that honest peers never send.
    /// </summary>
    private static List<byte[]> CreateSeedMessages(RecordReconciliationIndex theirs, RecordReconciliationIndex ours)
    {
        var initiator = new RecordSetReconciler(theirs);
        var responder = new RecordSetReconciler(ours);
        var seeds = new List<byte[]>();
        Reconcile? message = initiator.Start(1, ReconcilePair.DeriveSalt(1));
        while (message is not null)
        {
            seeds.Add(message.ToByteArray());
            message = (message.Answer ? initiator : responder).Handle(message).Reply;
        }
        var unusual = new Reconcile { Salt = ByteString.CopyFrom(ReconcilePair.DeriveSalt(2)) };
        unusual.Ranges.Add(new V1.Range { UntilDays = Items.Today, Ids = ByteString.Empty });
        unusual.Ranges.Add(new V1.Range { UntilDays = 1, UntilId = ByteString.CopyFrom(1), Skip = true });
        unusual.Ranges.Add(new V1.Range { Ids = ByteString.CopyFrom(ours.GetAt(ours.Count - 1).Id.ToArray()) });
        seeds.Add(unusual.ToByteArray());
        return seeds;
    }

    private static Reconcile MutateFields(SplitMix64 random, Reconcile message)
    {
        for (long edits = random.NextBelow(3); edits >= 0; edits--)
        {
            if (random.NextBelow(30) == 0) message.Salt = CreateRandomBytes(random, 17);
            if (random.NextBelow(30) == 0) message.Answer = !message.Answer;
            if (message.Ranges.Count == 0) continue;
            V1.Range range = message.Ranges[(int)random.NextBelow(message.Ranges.Count)];
            switch (random.NextBelow(9))
            {
                case 0: range.UntilDays = (uint)random.Next() >> (int)random.NextBelow(32); break;
                case 1: range.UntilDays += (uint)random.NextBelow(3) - 1; break;
                case 2: range.UntilId = CreateRandomBytes(random, 34); break;
                case 3:
                    range.Fingerprint =
                    CreateRandomBytes(random, random.NextBelow(4) == 0 ? 14 : 0, exactly: 12); break;
                case 4: range.Ids = CreateRandomBytes(random, 0, exactly: 32 * (int)random.NextBelow(3)); break;
                case 5: range.Skip = random.NextBelow(9) > 0; break;
                case 6: range.Ids = ByteString.Empty; break;
                case 7: message.Ranges.Remove(range); break;
                default: message.Ranges.Insert((int)random.NextBelow(message.Ranges.Count), range.Clone()); break;
            }
        }
        return message;
    }

    private static ByteString CreateRandomBytes(SplitMix64 random, int below, int exactly = 0)
    {
        var bytes = new byte[below > 0 ? random.NextBelow(below) : exactly];
        for (int i = 0; i < bytes.Length; i++) bytes[i] = (byte)random.Next();
        return ByteString.CopyFrom(bytes);
    }

    private static byte[] MutateBytes(SplitMix64 random, byte[] seed)
    {
        List<byte> bytes = [.. seed];
        for (long edits = random.NextBelow(4); edits >= 0 && bytes.Count > 0; edits--)
        {
            int at = (int)random.NextBelow(bytes.Count);
            switch (random.NextBelow(6))
            {
                case 0: bytes[at] = (byte)random.Next(); break;
                case 1: bytes[at] ^= (byte)(1 << (int)random.NextBelow(8)); break;
                case 2: bytes[at] = (byte)(bytes[at] + random.NextBelow(3) - 1); break;
                case 3: bytes.Insert(at, (byte)random.Next()); break;
                case 4: bytes.RemoveAt(at); break;
                default:
                    int length = (int)Math.Min(random.NextBelow(60), bytes.Count - at);
                    bytes.InsertRange((int)random.NextBelow(bytes.Count), bytes.GetRange(at, length));
                    break;
            }
        }
        return [.. bytes];
    }

    private static Reconcile? TryParse(byte[] bytes)
    {
        try
        {
            return Reconcile.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
