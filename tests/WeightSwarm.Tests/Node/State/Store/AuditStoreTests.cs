using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class AuditStoreTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private static CopyKey Copy(int slice) => new(SwarmFixture.Id(3), SwarmFixture.Model(0, 1).ModelId, slice);

    public void Dispose() => _folder.Dispose();

    private NodeStore Open() => StoreFiles.Open(_folder);

    [Fact]
    public void Save_OfAllFields_IsLoadedByTheNextRun()
    {
        var audits = new CopyAudits
        {
            PassedMs = 1,
            FailedMs = 2,
            Fault = "leaf 3 is another",
            DeniedMs = 4,
            DeniedStartMs = 5,
            RestartMs = 6,
            LeavesSince = 7,
            Passes = 8,
            Fails = 9,
            Unknown = 10,
            Offline = 11,
        };
        using (var store = Open())
            store.Audits.Save(
            [
                new CoreOutput.SaveAudits(Copy(1), CopyAudits.None), new CoreOutput.SaveAudits(Copy(0), audits),
                new CoreOutput.SaveAudits(Copy(2), audits),
            ]);
        using (var store = Open()) store.Audits.Save([new CoreOutput.SaveAudits(Copy(2), null)]);
        using (var store = Open())
            Assert.Equal(
                [KeyValuePair.Create(Copy(0), audits), KeyValuePair.Create(Copy(1), CopyAudits.None)],
                store.Audits.Load());
    }

    [Fact]
    public void Keep_OfMoreAnswersThanThereIsRoomFor_KeepsTheNewestAndOneOfACopy()
    {
        using var store = Open();
        for (var i = 0; i < AuditStore.MaxEvidence + 10; i++)
            store.Audits.SaveEvidence(new AuditEvidence(Copy(i), i, "other bytes", [1, (byte)i], [2]));
        store.Audits.SaveEvidence(new AuditEvidence(Copy(30), 1_000, "again", [1], [9]));
        var kept = StoreFiles.Sql(
            StoreFiles.DatabaseIn(_folder),
            "SELECT slice || ' ' || fault || ' ' || hex(answer) FROM audit_evidence ORDER BY at_ms DESC");
        Assert.Equal(AuditStore.MaxEvidence, kept.Count);
        Assert.Equal("30 again 09", kept[0]);
        Assert.Single(kept, row => row.StartsWith("30 ", StringComparison.Ordinal));
        Assert.DoesNotContain(kept, row => row.StartsWith("9 ", StringComparison.Ordinal));
    }
}
