using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.History;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Tests.Node.State.Store;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Node.Monitoring.History;

public sealed class DecisionDetectorTests : IDisposable
{
    private const long Minute = 60_000, Hour = 60 * Minute;

    private readonly TempFolder _folder = new();
    private Instant _now = Now;

    [Flags]
    private enum Made
    {
        None = 0,
        Pin = 1,
        Approval = 2,
        Block = 4,
        Curator = 8,
        Removal = 16,
        Refusal = 32,
        Target = 64,
        All = 127,
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void FirstObservation_RecordsNothing_ButLaterReversalsAre()
    {
        Assert.Equal("", Watch(Create(Made.All)) + Watch(Create(Made.All)));
        Assert.Equal("approval block curator pin target", Watch(Create(Made.None)));
    }

    [Fact]
    public void AfterJoining_LateRecordsAreNotNew_ButTheOwnersActionsAre()
    {
        Watch(Create(Made.None));
        Assert.Equal("pin", Watch(Create(Made.All & ~Made.Curator & ~Made.Target), afterMs: Minute));
        Assert.Equal("curator target", Watch(Create(Made.All)));
    }

    [Fact]
    public void RecordsThatExpireAndReturn_AreNotRepeated()
    {
        var lapsed = Create(Made.None);
        lapsed = lapsed with { View = lapsed.View with { Models = [lapsed.View.Models[0] with { Holders = [] }] } };
        Watch(Create(Made.None));
        Assert.Equal("refusal removal", Watch(Create(Made.Removal | Made.Refusal)));
        Assert.Equal("", Watch(lapsed) + Watch(Create(Made.Removal | Made.Refusal), afterMs: 200 * Hour));

        Assert.Equal("", Watch(lapsed) + Watch(lapsed, afterMs: 1_000 * Hour));
        using var store = StoreFiles.Open(_folder);
        Assert.DoesNotContain(store.History.States.Values, state => state.Reversal?.Kind is "removal" or "refusal");
    }

    [Fact]
    public void RandomDecisions_GiveOneEventForEachChange()
    {
        var (random, before) = (new Random(1), Made.None);
        Watch(Create(before));
        for (var round = 0; round < 30; round++)
        {
            var made = (Made)random.Next((int)Made.All + 1) & ~Made.Refusal;
            var changed = (made ^ before) & ~(before & Made.Removal);
            var kinds = changed == Made.None ? [] : $"{changed}".ToLowerInvariant().Split(", ");
            Assert.Equal(string.Join(' ', kinds.Order(StringComparer.Ordinal)), Watch(Create(made)));
            before = made;
        }
    }

    private static DecisionObservation Create(Made made)
    {
        var view = new SwarmFixture().WithCopies(made.HasFlag(Made.Target) ? 2 : 3, timings: TimingProfile.Real)
            .With(Model(0, 2)).Node(0).Node(1).Holds(1, 0, 1).SeenBy(0);
        var (model, holder) = (view.Models[0], view.Models[0].Holders[0]);
        if (made.HasFlag(Made.Removal)) model = model with { Holders = [holder with { Releasing = holder.Verified }] };
        var charter = new Charter("test", [.. If(Made.Curator, new Curator([1], 0, "", 0))], view.Policy);
        var roster = new MemberRoster(charter, new([.. If(Made.Approval, Id(1))], [.. If(Made.Block, Id(2))]), []);
        return new(
            view with { Models = [model] }, Now, roster, [.. If(Made.Pin, model.Entry.ModelId)],
            If(Made.Refusal, new CatalogueProposal(Id(1), Model(1, 1), "", 5, "too large")));

        T[] If<T>(Made flag, T item) => made.HasFlag(flag) ? [item] : [];
    }

    /// <summary>Restarts, observes once, and returns the kinds of the new events in alphabetical order.</summary>
    private string Watch(DecisionObservation seen, long afterMs = Hour)
    {
        _now = new(_now.MonotonicMs + afterMs, _now.UnixMs + afterMs);
        using var store = StoreFiles.Open(_folder);
        DecisionDetector.Observe(store.History, seen with { Now = _now });
        store.History.Save();
        var added = store.History.List().Where(item => item.AtMs == (ulong)_now.UnixMs);
        return string.Join(' ', added.Select(item => item.Kind).Order(StringComparer.Ordinal));
    }
}
