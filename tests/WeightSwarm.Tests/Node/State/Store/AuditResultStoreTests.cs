using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class AuditResultStoreTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private static ReplicaKey CreateCopyKey(int slice) =>
        new(SwarmFixture.Id(3), SwarmFixture.Model(0, 1).ModelId, slice);

    public void Dispose() => _folder.Dispose();

    private NodeStore Open() => StoreFiles.Open(_folder);

    [Fact]
    public void Save_AllFields_SurviveReopen()
    {
        var audits = new ReplicaAuditHistory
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
                new CoreOutput.SaveAuditHistoryRequest(CreateCopyKey(1), ReplicaAuditHistory.None),
                new CoreOutput.SaveAuditHistoryRequest(CreateCopyKey(0), audits),
                new CoreOutput.SaveAuditHistoryRequest(CreateCopyKey(2), audits),
            ]);
        using (var store = Open()) store.Audits.Save([new CoreOutput.SaveAuditHistoryRequest(CreateCopyKey(2), null)]);
        using (var store = Open())
            Assert.Equal(
                [KeyValuePair.Create(CreateCopyKey(0), audits),
                    KeyValuePair.Create(CreateCopyKey(1), ReplicaAuditHistory.None)],
                store.Audits.Load());
    }

    [Fact]
    public void SaveHolder_AllFields_SurviveReopen()
    {
        var (copy, gone) = (CreateCopyKey(4), SwarmFixture.Id(5));
        var history = new HolderAuditHistory
        {
            ProvedMs = 1,
            HasAnswered = true,
            Models = [copy.Model, SwarmFixture.Model(1, 1).ModelId],
            Unanswered = new UnansweredAudit(copy, 2, IsConfirmed: true),
        };
        using (var store = Open())
        {
            store.Audits.Save([new CoreOutput.SaveHolderHistoryRequest(copy.Holder, history)]);
            store.Audits.Save([new CoreOutput.SaveHolderHistoryRequest(gone, history with { Unanswered = null })]);
            store.Audits.Save([new CoreOutput.SaveHolderHistoryRequest(gone, null)]);
        }

        using var reopened = Open();
        var (holder, loaded) = Assert.Single(reopened.Audits.LoadHolders());
        Assert.Equal(copy.Holder, holder);
        Assert.Equal(history.Models, loaded.Models);
        Assert.Equal(history, loaded with { Models = history.Models });
    }

    [Fact]
    public void SaveEvidence_OverLimit_KeepsNewest_AndOnePerCopy()
    {
        using var store = Open();
        for (var i = 0; i < AuditResultStore.MaxEvidence + 10; i++)
            store.Audits.SaveEvidence(new FailedAuditEvidence(CreateCopyKey(i), i, "other bytes", [1, (byte)i], [2]));
        store.Audits.SaveEvidence(new FailedAuditEvidence(CreateCopyKey(30), 1_000, "again", [1], [9]));
        var kept = StoreFiles.RunSql(
            StoreFiles.GetDatabasePath(_folder),
            "SELECT slice || ' ' || fault || ' ' || hex(answer) FROM audit_evidence ORDER BY at_ms DESC");
        Assert.Equal(AuditResultStore.MaxEvidence, kept.Count);
        Assert.Equal("30 again 09", kept[0]);
        Assert.Single(kept, row => row.StartsWith("30 ", StringComparison.Ordinal));
        Assert.DoesNotContain(kept, row => row.StartsWith("9 ", StringComparison.Ordinal));
    }
}
