using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Content.Models;
using WeightSwarm.Tests.Core.Swarm.Migration;
using static WeightSwarm.Tests.Core.Protocol.Records.TestRecords;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class ListingDraftTests
{
    private static readonly CatalogueEntry _entry = EntryValue("org/m");
    private readonly CatalogueRig _node = CreateNode();

    private CatalogueEntry Listed => GetListed(_node);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void KeyHolders_ThatDoNotSeeEachOther_LoseNoCommit_InAnyOrderOfArrival(int seed)
    {
        var random = new Random(seed);
        CatalogueRig[] holders = [CreateNode(), CreateNode(), CreateNode()];
        List<int> expected = [];
        for (var number = 1; number <= 40; number++)
        {
            var (holder, key) = (holders[random.Next(holders.Length)], random.Next(2) == 0 ? Founder : Bob);
            var commit = Attach(holder, key, number);
            if (random.Next(4) > 0) expected.Add(number);
            else Sign(holder, key, ListingDraft.ForCommits(holder.Core, key.Id, _entry.ModelId, commit.Withdraw()));
        }

        var records = holders.SelectMany(holder => holder.Core.ListRecords(record => record.IsListing)).ToArray();
        random.Shuffle(records);
        foreach (var record in records) _node.Bench.Handle(new CoreInput.RecordPublishRequested(record));

        Assert.Equal(expected, GetNumbers(Listed).Order());
    }

    [Fact]
    public void LongHistory_IsListedInFull_AndTheEntryRepeatsNone()
    {
        var main = CommitListTests.Create(1) with { Aliases = ModelAliases.Create([new(GitRef.Main, false, 1)], []) };
        Write(_node, Founder, _entry.Attach([main, .. Enumerable.Range(2, 999).Select(CommitListTests.Create)]));

        Assert.Equal(Enumerable.Range(1, 1000), GetNumbers(Listed));
        Assert.Empty(_node.Core.GetEntries(_entry.ModelId).Single().Entry.Attachments);
        Assert.True(ListingDraft.ForCommits(_node.Core, Founder.Id, _entry.ModelId) is { Copied: [], Entry: null });
        Assert.Equal(1000, CrossNetworkCatalogueCopier.Draft(_node.Core).Count(one => one.Kind == RecordKind.Commit));
    }

    [Fact]
    public void CommitsOfAnOlderEntry_GetRecords_AndOutliveIt()
    {
        _node.Catalogue(Founder, _entry.Attach([CommitListTests.Create(1)]));
        var migration = ListingDraft.ForCommits(_node.Core, Founder.Id, _entry.ModelId);
        Sign(_node, Founder, migration);

        _node.Catalogue(Founder, _entry);

        Assert.Null(migration.Entry);
        Assert.Equal([1], GetNumbers(Listed));
    }

    [Fact]
    public void Curator_CannotWithdrawOrRelist_AgainstTheFounder()
    {
        var (founders, own) = (Attach(_node, Founder, 1), Attach(_node, Bob, 2));
        Assert.True(ListingDraft.TakesEffect(_node.Core, Bob.Id, _entry.ModelId, own.Withdraw()));
        Assert.False(ListingDraft.TakesEffect(_node.Core, Bob.Id, _entry.ModelId, founders.Withdraw()));

        SignCommits(Founder, own.Withdraw());
        SignCommits(Bob, founders.Withdraw(), own with { Round = 4 });

        Assert.Equal([1], GetNumbers(Listed));
        Assert.Empty(_node.Core.GetEntries(_entry.ModelId).Single(one => one.Author == Bob.Id).Entry.Attachments);
    }

    [Fact]
    public void RemovalSince_UndoesAThiefsCommitsBranchesAndWithdrawals_AlsoInStoredCopies()
    {
        var (old, honest) = (Attach(_node, Founder, 1), Attach(_node, Bob, 2));
        var sinceMs = _node.Bench.Now.UnixMs;
        Attach(_node, Founder, 3);
        var stolen = Attach(_node, Bob, 4);
        SignCommits(Bob, honest.Withdraw(), old with { Aliases = old.Aliases.WithTimes(_ => sinceMs + Day) });
        Write(_node, Founder, Listed.Attach([stolen with { WasPublic = true }]) with { Copies = 5 });
        var stored = Listed;

        SignCommits(Founder, ListingDraft.ListForTakeover(_node.Core, Bob.Id, _entry.ModelId, sinceMs));
        _node.ChangeCharter(charter => charter with { Curators = [] });

        foreach (var entry in new[] { Listed, Listed.KeepCommitsOf(stored), stored.MergeCommits(Listed) })
        {
            Assert.Equal([1, 2, 3], GetNumbers(entry));
            Assert.Equal(CommitListTests.Create(3).Revision, entry.GetLatestCommit().Revision);
        }
    }

    [Fact]
    public void CommitRecord_CannotBeReplacedByAnotherStatement()
    {
        var commit = Attach(_node, Bob, 1);
        var record = _node.Core.ListRecords(record => record.Kind == RecordKind.Commit).Single();
        var other = CommitCodec.Write(_entry.ModelId, commit.Withdraw(), signedMs: 1);

        _node.Publish(Bob, RecordKind.Commit, record.Subject.ToArray(), other.Body, other.TtlMs);

        Assert.Equal([1], GetNumbers(Listed));
    }

    private static CatalogueRig CreateNode()
    {
        var node = new CatalogueRig();
        node.ChangeCharter(charter => charter with { Curators = [Curator(Bob, "org/")] });
        node.Catalogue(Founder, _entry);
        return node;
    }

    private static CatalogueEntry GetListed(CatalogueRig node) => node.Core.View!.Find(_entry.ModelId)!.Entry;

    private static List<int> GetNumbers(CatalogueEntry entry) =>
        [.. entry.Attachments.Select(one => Convert.ToInt32(one.Revision[^8..], 16))];

    private static CommitAttachment Attach(CatalogueRig node, SimKey key, int number)
    {
        var nowMs = node.Bench.Now.UnixMs;
        var main = ModelAliases.Create([new(GitRef.Main, false, nowMs)], []);
        var commit = CommitListTests.Create(number) with { AddedMs = nowMs, Aliases = main };
        Write(node, key, GetListed(node).Attach([commit]));
        return commit;
    }

    private void SignCommits(SimKey key, params IEnumerable<CommitAttachment> statements) =>
        Sign(_node, key, ListingDraft.ForCommits(_node.Core, key.Id, _entry.ModelId, statements));

    private static void Write(CatalogueRig node, SimKey key, CatalogueEntry entry) =>
        Sign(node, key, ListingDraft.ForEntry(node.Core, key.Id, RecordBodyCodec.MapEntry(entry)));

    private static void Sign(CatalogueRig node, SimKey key, ListingDraft draft)
    {
        foreach (var one in draft.ListCommitRecords(node.Bench.Now.UnixMs))
            node.Publish(key, one.Kind, one.Subject.ToArray(), one.Body, one.TtlMs);
        if (draft.Entry is { } body)
            node.Publish(key, RecordKind.Entry, _entry.ModelId.ToArray(), body, GossipRecordSet.CatalogueTtlMs);
    }
}
