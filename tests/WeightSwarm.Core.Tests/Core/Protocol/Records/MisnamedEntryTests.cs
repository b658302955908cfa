using Google.Protobuf;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Gossip;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;

namespace WeightSwarm.Tests.Core.Protocol.Records;

public sealed class MisnamedEntryTests
{
    private readonly CoreRig _bench = new();

    public static TheoryData<string, string> Misnamed => new()
    {
        { "../x", "1" }, { "/etc/cron.d", "1" }, { "org/m;reboot", "1" }, { "-rf/m", "1" }, { "org/m", "$(id)" },
        { "org/m", "a\nb" },
    };

    [Theory, MemberData(nameof(Misnamed))]
    public void EntryOrProposal_IsKeptForGossip_ButStaysOutOfTheView(string name, string revision)
    {
        var entry = EntryValue(name) with { Revision = revision };
        var (record, proposal) = (Sign(entry, seq: 2), CreateSigned(
            Bob, RecordKind.Proposal, entry.ModelId.ToArray(), RecordBodyCodec.MapProposal(entry, "")));
        _bench.Handle(new CoreInput.RecordPublishRequested(Sign(EntryValue("org/good"), seq: 1)));
        Assert.Single(_bench.Core.View!.Models);

        _bench.Frame(_bench.OpenLink(2), CoreRig.Push(_bench.NodeRecord(2), record, proposal));

        Assert.Equal(record.Id, _bench.Core.FindRecord(record.Key)?.Id);
        Assert.NotNull(_bench.Core.FindRecord(proposal.Key));
        Assert.Empty(_bench.Core.View!.Models);
        Assert.Empty(_bench.Core.Proposals);
    }

    [Theory, MemberData(nameof(Misnamed))]
    public void StoredEntry_GetsAValidName(string name, string revision)
    {
        var stored = RecordBodyCodec.MapEntry(EntryValue(name) with { Revision = revision }).ToByteArray();
        var entry = RecordBodyCodec.ParseEntry(stored)!;
        Assert.NotNull(ModelName.Parse(entry.Model, out _));
        Assert.Null(ModelName.ValidateRevision(entry.Revision));
    }

    private static WeightSwarm.Core.Protocol.Records.Record Sign(CatalogueEntry entry, ulong seq) =>
        CreateSigned(
            Founder, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry), 400 * Day, seq);
}
