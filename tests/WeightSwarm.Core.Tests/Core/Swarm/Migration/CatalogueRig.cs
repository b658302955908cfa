using System.Text;
using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Swarm.Migration;

/// <summary>A core to which a test publishes the records of any key, one millisecond apart.</summary>
internal sealed class CatalogueRig
{
    public CoreRig Bench { get; } = new();

    public SwarmCore Core => Bench.Core;

    public static CatalogueEntry CreateEntry(int number)
    {
        var name = FormattableString.Invariant($"org/m{number}");
        return TestRecords.EntryValue(name) with { ModelId = Hash256.Compute(Encoding.UTF8.GetBytes(name)) };
    }

    public void Publish(SimKey key, RecordKind kind, byte[] subject, IMessage body, long ttlMs)
    {
        Bench.Wait(1);
        var nowMs = Bench.Now.UnixMs;
        Bench.Handle(
            new CoreInput.RecordPublishRequested(
                TestRecords.CreateSigned(key, kind, subject, body, ttlMs, (ulong)nowMs, nowMs)));
    }

    public void Catalogue(SimKey key, CatalogueEntry entry) =>
        Publish(key, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry),
            GossipRecordSet.CatalogueTtlMs);

    public void ChangeCharter(Func<Charter, Charter> change) => Publish(
        TestRecords.Founder, RecordKind.Charter, [], RecordBodyCodec.MapCharter(change(Core.Charter!)),
        GossipRecordSet.CatalogueTtlMs);

    public void Advance(long ms)
    {
        Bench.Wait(ms);
        Bench.Handle(new CoreInput.Tick());
    }
}
