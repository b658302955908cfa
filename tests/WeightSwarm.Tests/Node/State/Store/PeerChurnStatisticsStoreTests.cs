using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Durability;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

/// <summary>
/// Times are in days from the start. The observation period ends 30 days before the most recent contact.
/// </summary>
public sealed class PeerChurnStatisticsStoreTests : IDisposable
{
    private const long Day = 86_400_000, Start = 1_800_000_000_000;
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private static NodeId CreateNodeId(int number) => new(Hash256.Compute(BitConverter.GetBytes(number)));

    private static long DayToMs(double day) => Start + (long)(day * Day);

    private static void RecordContacts(NodeStore store, int node, params double[] days)
    {
        foreach (var day in days) store.Reputation.RecordContact([CreateNodeId(node)], DayToMs(day));
    }

    private static NodeLifetimeObservations Load(NodeStore store, double started, double now) =>
        store.Lifetimes.Load(DayToMs(started), DayToMs(now));

    [Fact]
    public void Load_YoungNetwork_HasNoData()
    {
        using var store = StoreFiles.Open(_folder);
        Assert.Equal(new NodeLifetimeObservations(0, 0, 0, 0), Load(store, 0, 0));
        RecordContacts(store, 1, 0, 20);
        Assert.Equal(0, Load(store, 0, 20).NodeDays);
    }

    [Fact]
    public void Load_CountsNodeDaysAndDepartures()
    {
        using var store = StoreFiles.Open(_folder);
        RecordContacts(store, 1, 0, 130);   // counted to day 100, minus its first day: 99
        RecordContacts(store, 2, 50, 125);  // may only be offline: 49
        RecordContacts(store, 3, 10, 61);   // departed: 50
        RecordContacts(store, 4, 20, 20.5); // stayed less than a day: not counted
        Assert.Equal(new NodeLifetimeObservations(3, 1, 198, 100), Load(store, 0, 130));
    }

    /// <summary>Peers do not count as departed because this node was off, or because others reconnect first.</summary>
    [Fact]
    public void Load_AfterLongDowntime_CountsNoDeparturesAtFirst()
    {
        using var store = StoreFiles.Open(_folder);
        RecordContacts(store, 1, 0, 100);
        RecordContacts(store, 2, 0, 100);
        var before = Load(store, 0, 100);
        Assert.Equal(new NodeLifetimeObservations(2, 0, 138, 70), before);
        Assert.Equal(before, Load(store, 300, 300));
        RecordContacts(store, 1, 300.1);
        Assert.Equal(before.Departed, Load(store, 300, 301).Departed);
        Assert.Equal(1, Load(store, 300, 302).Departed);
    }

    [Fact]
    public void Load_AfterTheClockWasAhead_CountsNoDepartures()
    {
        using var store = StoreFiles.Open(_folder);
        RecordContacts(store, 1, 0, 100);
        RecordContacts(store, 2, 0, 4000);
        Assert.Equal(new NodeLifetimeObservations(2, 0, 138, 70), Load(store, 0, 100));
    }

    [Fact]
    public void Load_AfterOldPeersArePruned_StillCountsThem()
    {
        using (var store = StoreFiles.Open(_folder))
        {
            RecordContacts(store, 1, 0, 130);
            RecordContacts(store, 2, 10, 61);
            RecordContacts(store, 3, 20, 20.5);
            var before = Load(store, 0, 130);
            store.Reputation.Load([], new Instant(0, DayToMs(131)));
            Assert.Equal(before, Load(store, 0, 130));
            // Prune again, with nothing left to delete.
            store.Reputation.Load([], new Instant(0, DayToMs(131)));
            Assert.Equal(new NodeLifetimeObservations(2, 1, 149, 100), Load(store, 0, 130));
        }
        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal(new NodeLifetimeObservations(2, 1, 149, 100), Load(reopened, 0, 130));
    }
}
