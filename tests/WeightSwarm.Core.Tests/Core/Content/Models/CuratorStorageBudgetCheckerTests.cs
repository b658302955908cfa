using System.Text;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>Which entry applies to a model, and the limits on what a stolen curator key can do.</summary>
public sealed class CuratorStorageBudgetCheckerTests
{
    private const long GiB = 1L << 30;

    private readonly SwarmViewBuilder _views = new(Alice.Id);

    [Fact]
    public void Withdrawal_ByCurator_EndsOnlyItsOwnEntry()
    {
        Accept(Charter(Founder, ReplicationPolicy.Default, Curator(Alice, ""), Curator(Bob, "")));
        Accept(CreateEntry(Alice, 1));
        Accept(CreateEntry(Bob, 1));
        Accept(CreateEntry(Bob, 1, seq: 2, change: e => e with { Active = false }));
        Assert.Single(BuildView().Models);
        Accept(CreateEntry(Alice, 1, seq: 2, change: e => e with { Active = false }));
        Assert.Empty(BuildView().Models);
    }

    [Fact]
    public void FounderEntry_OverridesCurators()
    {
        Accept(Charter(Founder, ReplicationPolicy.Default, Curator(Alice, "")));
        Accept(CreateEntry(Alice, 1, change: e => e with { Copies = 9, Licence = "Apache-2.0" }));
        Accept(CreateEntry(Founder, 1, change: e => e with { Copies = 4 }));
        var model = BuildView().Models.Single();
        Assert.Equal((4, "MIT", true), (model.Entry.Copies, model.Entry.Licence, model.IsFounderEntry));
        Accept(CreateEntry(Founder, 1, seq: 2, change: e => e with { Active = false }));
        Assert.Empty(BuildView().Models);
    }

    [Fact]
    public void Copies_CuratorCannotLowerAnotherCuratorsTarget()
    {
        Accept(Charter(Founder, ReplicationPolicy.Default, Curator(Alice, ""), Curator(Bob, "")));
        Accept(CreateEntry(Alice, 1, change: e => e with { Copies = 7 }));
        Accept(CreateEntry(Bob, 1, change: e => e with { Copies = 1 }));
        Assert.Equal(7, BuildView().Models.Single().Entry.Copies);
        Accept(CreateEntry(Alice, 1, seq: 2, change: e => e with { Copies = 0 }));
        Assert.Equal(0, BuildView().Models.Single().Entry.Copies);
    }

    [Fact]
    public void Budget_IsFilledInSequenceOrder_InAnyArrivalOrder()
    {
        var charter = Charter(Founder, ReplicationPolicy.Default, Curator(Alice, "", budget: 10 * GiB));
        var entries = ((List<int>)[4, 5, 3, 1])
            .Select((size, at) => CreateEntry(Alice, at, (ulong)at + 1, e => e with { Bytes = size * GiB })).ToList();
        var other = new SwarmViewBuilder(Bob.Id);
        foreach (var record in entries.Append(charter)) other.OnAccepted(record, Now);
        foreach (var record in Enumerable.Reverse(entries).Prepend(charter)) Accept(record);

        // The 4 and 5 GiB models fit, the 3 GiB one does not, and the 1 GiB one does.
        Assert.Equal(["org/model-0", "org/model-1", "org/model-3"], GetNames(BuildView()));
        Assert.Equal(GetNames(BuildView()), GetNames(other.Build(_ => null, [])!));
        Assert.Equal(new CuratorBudgetUsage(3, 10 * GiB, 1), _views.Curation.Accounts[Alice.Id]);

        // A larger budget admits the remaining model.
        Accept(Charter(Founder, 2, ReplicationPolicy.Default, Curator(Alice, "", budget: 13 * GiB)));
        Assert.Equal(4, BuildView().Models.Length);
        Accept(CreateEntry(Alice, 0, 9, e => e with { Bytes = 4 * GiB, Active = false }));
        Assert.Equal(new CuratorBudgetUsage(3, 9 * GiB, 0), _views.Curation.Accounts[Alice.Id]);
    }

    /// <summary>Models added with a stolen curator key precede existing ones only if they have fewer copies.</summary>
    [Theory]
    [InlineData(2, 1, 5, true)]
    [InlineData(4, 3, 5, true)]
    [InlineData(1, 1, 5, false)]
    [InlineData(2, 2, 5, false)]
    [InlineData(4, 4, 64, false)]
    public void NewModel_GetsTheLastSpace_OnlyWithFewerCopies(int oldCopies, int newCopies, int target, bool isFirst)
    {
        var (old, added) = (SwarmFixture.Model(2, slices: 1), SwarmFixture.Model(1, slices: 1, copies: target));
        var swarm = new SwarmFixture().WithCopies(5).With(added).With(old).Nodes(0, 4);
        for (var node = 1; node <= newCopies; node++) swarm.Holds(node, 0);
        for (var node = 1; node <= oldCopies; node++) swarm.Holding(node, [0], [], model: 1);
        var view = swarm.SeenBy(0);
        view = view with
        {
            Models = [.. view.Models.Select(m => m with
            {
                AddedMs = m.Entry.ModelId == added.ModelId ? SwarmFixture.Now.UnixMs - 1000 : 1,
                ChangedMs = m.Entry.ModelId == added.ModelId ? SwarmFixture.Now.UnixMs - 1000 : 1,
                IsFounderEntry = false,
            })],
        };
        var own = SwarmFixture.CreateSituation(freeBytes: old.GetSliceBytes(0));
        var planner = new ReplicationPlanner();
        var now = SwarmFixture.Now;
        List<ReplicationPlanStep> taken = [];
        for (var second = 0; second < 60 && taken.Count == 0; second++, now = now.Plus(1000))
            taken.AddRange(planner.Plan(view, own, now).Steps.Where(s => s.Action == ReplicationPlanAction.Take));
        Assert.Equal([isFirst ? added.ModelId : old.ModelId], taken.Select(s => s.Model));
    }

    private static IEnumerable<string> GetNames(SwarmView view) =>
        view.Models.Select(m => m.Entry.Model).Order(StringComparer.Ordinal);

    private static Record CreateEntry(
        SimKey key, int number, ulong seq = 1, Func<CatalogueEntry, CatalogueEntry>? change = null)
    {
        var model = Hash256.Compute(Encoding.UTF8.GetBytes($"model {number}"));
        var entry = EntryValue($"org/model-{number}") with { ModelId = model };
        entry = change is null ? entry : change(entry);
        return CreateSigned(key, RecordKind.Entry, model.ToArray(), RecordBodyCodec.MapEntry(entry), 400 * Day, seq);
    }

    private void Accept(Record record) => _views.OnAccepted(record, Now);

    private SwarmView BuildView() => _views.Build(_ => null, [])!;
}
