using System.Collections.Immutable;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Swarm;

/// <summary>Tests how other nodes learn of unverified data on a disk, with the default timers.</summary>
public sealed class DiskCheckTests
{
    private const long Hour = TestRecords.Hour;

    private readonly List<CoreOutput> _saved = [];

    [Fact]
    public void LongCheck_CostsFewRecords_AndListsOnlyCataloguedModels()
    {
        var rig = Start(models: 4_000);
        var unread = Enumerable.Range(0, 4_001).ToImmutableSortedDictionary(Model, _ => (SliceSet?)null);
        int CountListed() =>
            rig.Core.Records.Where(r => r.Kind == RecordKind.DiskCheck).Sum(r => DiskCheckCodec.Read(r).Length);

        for (var minute = 0; minute < 30; minute++)
        {
            rig.Handle(new CoreInput.UncheckedSlicesChanged(unread));
            _saved.AddRange(rig.Ticks(100));
            if (minute == 0) Assert.Equal(4_000, CountListed());
            unread = minute < 20 ? unread.Remove(Model(minute)) : unread.Clear();
            rig.Wait(TestRecords.Minute);
        }

        Assert.Equal(0, CountListed());
        Assert.Equal(8, _saved.Count(o => o is CoreOutput.SaveRecordRequest { Record.Kind: RecordKind.DiskCheck }));
    }

    [Fact]
    public void ListedModel_IsCheckingWithoutACopy_UntilTheListExpires()
    {
        var rig = RestartAndReceive(hours: 0);

        Assert.Equal((ModelLossRisk.Checking, 0), (Rate(rig).Risk, Rate(rig).Counted));
        Assert.Equal(ModelLossRisk.Lost, Rate(rig, model: 1).Risk);
        rig.Wait(24 * Hour);
        rig.Ticks(100);
        Assert.Equal(ModelLossRisk.Lost, Rate(rig).Risk);
    }

    [Fact]
    public void BlockedNode_IsNotBelieved()
    {
        var rig = RestartAndReceive(hours: 0);

        rig.Handle(new CoreInput.BlocksChanged([TestRecords.Bob.Id]));

        Assert.Equal(ModelLossRisk.Lost, Rate(rig).Risk);
    }

    [Fact]
    public void EndlessCheck_IsBelievedForFourDays_DespiteRestarts_AndALaterOneAgain()
    {
        for (var hours = 0; hours <= 240; hours += 12)
            Assert.Equal(hours < 96 ? ModelLossRisk.Checking : ModelLossRisk.Lost, Rate(RestartAndReceive(hours)).Risk);

        Assert.Equal(ModelLossRisk.Checking, Rate(RestartAndReceive(hours: 290)).Risk);
    }

    private static Hash256 Model(int number) => Hash256.Compute(BitConverter.GetBytes(number));

    private static ModelHealth Rate(CoreRig rig, int model = 0) =>
        ModelHealthReport.FromView(rig.Core.View!, rig.Now).Models.Single(one => one.Entry.ModelId == Model(model));

    private static Record CreateEntry(int number) => TestRecords.CreateSigned(
        TestRecords.Founder, RecordKind.Entry, Model(number).ToArray(),
        RecordBodyCodec.MapEntry(TestRecords.EntryValue($"org/m{number}") with { ModelId = Model(number) }));

    private CoreRig Start(int models, int hours = 0)
    {
        var rig = new CoreRig(drill: false, clockOffsetMs: hours * Hour, earlierRun: _saved);
        rig.Publish(ReplicationPolicy.Default with { Domains = FailureDomainRule.Node });
        rig.Handle(new CoreInput.RecordsRestored([.. Enumerable.Range(0, models).Select(i => CreateEntry(i).Bytes)]));
        return rig;
    }

    private CoreRig RestartAndReceive(int hours)
    {
        var rig = Start(models: 2, hours);
        var (bob, list) = (TestRecords.Bob, DiskCheckCodec.Write([DiskCheckCodec.Shorten(Model(0))]));
        _saved.AddRange(rig.Frame(rig.OpenLink(2), CoreRig.Push(
            TestRecords.CreateSigned(bob, RecordKind.Node, [], new V1.Node(), 72 * Hour, 1, rig.Now.UnixMs),
            TestRecords.CreateSigned(bob, RecordKind.DiskCheck, [0], list, 72 * Hour, 2, rig.Now.UnixMs))));
        return rig;
    }
}
