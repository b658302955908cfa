using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class EventHistoryStoreTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Floods_DisplaceOnlyTheirOwnGroup()
    {
        using var store = StoreFiles.Open(_folder);
        var many = Enumerable.Range(0, EventHistoryStore.MaxPerGroup + 100);
        HistoryEvent[] rare = [new() { Kind = "joined", NodeId = "friend" }, new() { Kind = "lost", InfoHashV2 = "1" }];
        Save(rare);
        Save(many.Select(id => new HistoryEvent { Kind = "joined", NodeId = $"{id}", Stranger = true, AtMs = 1 }));
        Save(many.Select(id => new HistoryEvent { Kind = "added", InfoHashV2 = $"{id}", AtMs = 2 }));
        for (var at = 3UL; at < 30; at++) Save([new() { Kind = "joined", NodeId = "flapping", AtMs = at }]);

        var events = store.History.List();
        Assert.Equal(rare, events.Take(2));
        Assert.Equal(2 + 2 * EventHistoryStore.MaxPerGroup + EventHistoryStore.MaxPerSubject, events.Count);
        Assert.Equal(29UL, events[^1].AtMs);

        void Save(IEnumerable<HistoryEvent> added)
        {
            store.History.Add(added, store.History.States);
            store.History.Save();
        }
    }

    [Fact]
    public void Slices_BecomeOneEvent_AcrossRestarts()
    {
        var model = SwarmFixture.Model(0, 3);
        for (var slice = 0; slice < model.Slices; slice++)
        {
            using var store = StoreFiles.Open(_folder);
            store.History.AddLocal(model, [slice], "copied", "to this node");
        }

        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal((ulong)model.Bytes, Assert.Single(reopened.History.List()).Bytes);
    }

    [Fact]
    public void FullDisk_KeepsEventsUntilThereIsSpace_AndIdleSavesWriteNothing()
    {
        StoreFiles.Open(_folder).Dispose();
        using var database = Database.Open(StoreFiles.GetDatabasePath(_folder));
        var history = new EventHistoryStore(database, StoreFiles.Time);
        database.Read(session => session.Scalar("PRAGMA max_page_count = 1"));
        for (var model = 0; model < 200; model++) history.AddLocal(SwarmFixture.Model(model, 1), [0], "copied", "");
        Assert.Throws<NodeStoreException>(history.Save);
        Assert.Equal(200, history.List().Count);

        database.Read(session => session.Scalar("PRAGMA max_page_count = 100000"));
        history.Add([], history.States.SetItem("model", new() { Copies = 1 }));
        history.Save();
        Assert.Equal(200, new EventHistoryStore(database, StoreFiles.Time).List().Count);

        var saved = StoreFiles.ComputeFingerprint(_folder);
        history.Add([], history.States.SetItem("model", new() { Copies = 1 }));
        history.Save();
        Assert.Equal(saved, StoreFiles.ComputeFingerprint(_folder));
    }
}
