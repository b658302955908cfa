using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Swarm.Migration;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class NetworkMembershipChangeTests : IDisposable
{
    private static readonly NetworkId _other = new(Hash256.Compute("other"u8));

    private static readonly NetworkMembershipChange _creation = new(TestRecords.Network)
    {
        Records =
        [
            TestRecords.Charter(TestRecords.Founder, ReplicationPolicy.Default),
            TestRecords.Entry(TestRecords.Founder, "a/b"),
            TestRecords.NodeRecord(TestRecords.Bob, 1, 1),
        ],
        Offers = [new PendingOffer(CatalogueRig.CreateEntry(0), 1)],
    };

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Replace_DropsTheOldNetwork_AndRestoresItsCatalogueOnReturn()
    {
        using var store = StoreFiles.Open(_folder);
        store.Membership.Replace(_creation);
        store.Peers.Upsert([new KnownPeer(TestRecords.Bob.Id, new IPEndPoint(IPAddress.Loopback, 1), 1)]);
        store.Values.Drain.Save(new NodeDrainRequest(1, 2));

        store.Membership.Replace(new NetworkMembershipChange(_other));
        Assert.True(store.Membership.Get()!.Charter.IsEmpty);
        Assert.Empty(store.Records.LoadAll());
        Assert.Empty(store.Peers.Load(10));
        Assert.Empty(store.Offers.List());
        Assert.Null(store.Values.Drain.Get());

        store.Membership.Replace(new NetworkMembershipChange(TestRecords.Network));
        Assert.Equal(_creation.Records[0].Bytes.ToArray(), store.Membership.Get()!.Charter.ToArray());
        Assert.Equal([1u, 2u], store.Records.LoadAll().Select(record => record.Key.Kind));
    }

    [Fact]
    public void Replace_FailingInLastStep_ChangesNothing()
    {
        using var store = StoreFiles.Open(_folder);
        store.Membership.Replace(_creation);
        var invalid = new PendingOffer(CatalogueRig.CreateEntry(1) with { Model = null! }, 1);

        Assert.Throws<ArgumentNullException>(
            () => store.Membership.Replace(new NetworkMembershipChange(_other) { Offers = [invalid] }));

        Assert.Equal(TestRecords.Network, store.Membership.Get()!.Network);
        Assert.Equal(3, store.Records.Count());
        Assert.Single(store.Offers.List());
    }

    [Fact]
    public async Task ExpiredProposalsOfHeldModels_AreImportedWithTheirRejections()
    {
        using var store = StoreFiles.Open(_folder);
        using var key = NodeKey.Generate();
        var entries = Enumerable.Range(0, 3).Select(CatalogueRig.CreateEntry).ToList();
        var proposals = entries.Select((entry, index) => RecordEnvelopeCodec.Write(
            key, TestRecords.Network, RecordKind.Proposal, entry.ModelId.ToArray(),
            RecordBodyCodec.MapProposal(entry, ""), (ulong)index + 1, issuedMs: 1, GossipRecordSet.ProposalTtlMs));
        var rejection = TestRecords.CreateSigned(
            TestRecords.Founder, RecordKind.Refusal, RecordBodyCodec.CreateRefusalSubject(entries[1].ModelId, key.Id),
            new V1.Refusal { Model = "org/m1", Reason = "no" }, issuedMs: 2);
        store.Membership.Replace(
            new NetworkMembershipChange(TestRecords.Network) { Records = [.. proposals, rejection] });
        foreach (var entry in entries.Take(2)) store.Models.Add(new LocalModelKey(entry.ModelId, "/m"), null, []);

        await new LegacyProposalImporter(store, key).StartAsync(CancellationToken.None);

        Assert.Equal(
            [("org/m0", null), ("org/m1", "no")], store.Offers.List().Select(o => (o.Entry.Model, o.RejectionReason)));
        Assert.Equal(2, store.Entries.List().Count);
    }
}
