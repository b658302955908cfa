using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Hosting.Driver;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Node.State.Store;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Node.Hosting.Driver;

public sealed class OwnRecordGuardTests : IDisposable
{
    private readonly NetworkId _network = new(Hash256.Compute("network"u8));
    private readonly TempFolder _folder = new();
    private readonly NodeKey _key = NodeKey.Generate();
    private readonly NodeStore _store;
    private readonly OwnRecordGuard _guard;
    private long _nowMs = 1_800_000_000_000;

    public OwnRecordGuardTests()
    {
        _store = NodeStore.OpenForDaemon(_folder.Root, StoreFiles.Time);
        _store.Membership.Join(_network, charter: default, []);
        _guard = new OwnRecordGuard(_store, _key);
        _guard.Restore();
        _store.Writability.Suspend(new StateDiskFault(StateDiskFaultKind.Full, "the disk is full", "free space"));
    }

    public void Dispose()
    {
        _store.Dispose();
        _key.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void SentRecord_SurvivesACrashThatTearsTheNextWrite()
    {
        Assert.Equal((1, 1), Send(Sign(), isNew: true));
        var newest = Sign();
        Assert.Equal((1, 1), Send(newest, isNew: true));
        // One version in each half, so the file does not grow with time.
        Assert.Equal(2, _store.OwnRecords.Read().Count);

        using var crashed = StoreFiles.SnapshotAsCrashed(_folder);
        var bytes = File.ReadAllBytes(_folder.At("own-records"));
        bytes.AsSpan(150, 512).Fill(0x7F);
        File.WriteAllBytes(crashed.At("own-records"), bytes);
        using var again = StoreFiles.Open(crashed);
        new OwnRecordGuard(again, _key).Restore();

        Assert.Equal(newest.Bytes.ToArray(), Assert.Single(again.Records.LoadAll()).Envelope.ToArray());
    }

    [Theory]
    [InlineData("own-records")]
    [InlineData("sequence")]
    public void UnwritableFile_WithholdsTheRecordUntilItIsSaved(string file)
    {
        File.Delete(_folder.At(file));
        Directory.CreateDirectory(_folder.At(file));
        var record = Sign();
        Assert.Equal((0, 0), Send(record, isNew: true));
        Assert.Equal((0, 0), Send(record, isNew: false));

        Directory.Delete(_folder.At(file));
        Assert.True(_store.Writability.TryResume());

        Assert.Equal((1, 1), Send(record, isNew: false));
        Assert.True((ulong)new SequenceNumberFile(_folder.At("sequence")).Read() > record.Seq);
    }

    private Record Sign() => new RecordSigner(_key, _network, _store.Sequence).Create(
        RecordKind.Node, [], new V1.Node { Name = "nas" }, ttlMs: 60_000, new Instant(0, _nowMs += 10_000));

    private (int Pushed, int Announced) Send(Record record, bool isNew)
    {
        var push = new V1.Push { Envelopes = { ByteString.CopyFrom(record.Bytes.Span) } };
        var have = new V1.IHave { Ids = { record.Id.Prefix } };
        List<CoreOutput> outputs =
        [
            new CoreOutput.SendFrameRequest(default, new V1.Frame { Push = push }),
            new CoreOutput.SendFrameRequest(default, new V1.Frame { IHave = have }),
        ];
        if (isNew) outputs.Add(new CoreOutput.SaveRecordRequest(record));
        _guard.Apply(outputs);
        return (push.Envelopes.Count, have.Ids.Count);
    }
}
