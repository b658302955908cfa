using System.Globalization;
using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class CommitListTests
{
    private static readonly CatalogueEntry _entry = NamedEntry.Create("org/m", new('f', 40), 1);

    public static TheoryData<int> Seeds => [1, 2, 3, 4];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Merge_InAnyOrderAndGrouping_GivesOneList_WithEveryCommitThatWasNotWithdrawn(int seed)
    {
        var random = new Random(seed);
        for (var trial = 0; trial < 100; trial++)
        {
            var statements = Draw(random);
            var copies = statements.Concat(random.GetItems(statements, 5)).Select(one => _entry.Attach([one])).ToList();
            while (copies.Count > 1)
            {
                var index = random.Next(copies.Count);
                var stored = RecordBodyCodec.ParseEntry(RecordBodyCodec.MapEntry(copies[index]).ToByteArray())!;
                copies.RemoveAt(index);
                index = random.Next(copies.Count);
                copies[index] = copies[index].MergeCommits(stored);
            }

            Assert.Equal(CommitList.Create(statements).All.ToList(), copies[0].Commits.All, CommitList.AreEqual);
            var standing = statements.GroupBy(one => one.Key).Where(same => same.Max(one => one.Round) % 2 == 0);
            Assert.Equal(
                standing.Select(same => same.Key.Revision).Distinct().Order(),
                copies[0].Attachments.Select(one => one.Revision).Order());
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Overrule_KeepsTheStrongerDecisions_AndEveryOtherCommit(int seed)
    {
        var random = new Random(seed);
        for (var trial = 0; trial < 100; trial++)
        {
            var (strong, weak) = (CommitList.Create(Draw(random)), CommitList.Create(Draw(random)));

            var result = strong.Overrule(weak);

            Assert.Empty(strong.Listed.Select(one => one.Key).Except(result.Listed.Select(one => one.Key)));
            Assert.Equal(result.All.ToList(), strong.Overrule(result).All, CommitList.AreEqual);
            var onDisk = weak.Merge(result.All);
            foreach (var one in strong.All.Concat(weak.All))
                Assert.Equal((strong.Find(one) ?? one).IsWithdrawn, onDisk.Find(one)!.IsWithdrawn);
        }
    }

    [Fact]
    public void History_IsListedBeforeTheOtherCommits_UntilItBecomesMain()
    {
        var (release, parent) = (Create(1), Create(2) with { IsHistory = true });
        var grandparent = Create(3) with { IsHistory = true };
        var list = CommitList.Create([release, parent, grandparent]);
        Assert.Equal([3, 2, 1], list.Listed.Select(one => one.AddedMs));

        list = list.Merge([parent with { Aliases = ModelAliases.Create([new GitRef(GitRef.Main, false, 4)], []) }]);

        Assert.Equal([3, 1, 2], list.Listed.Select(one => one.AddedMs));
    }

    [Fact]
    public void Overrule_TakesAMissingProof_ButNeverReplacesOne()
    {
        // A merge of equals would choose the larger hash.
        var (own, other) = (default(Hash256), Hash256.Compute("other"u8));
        var strong = CommitList.Create([Create(1) with { ProofHash = own }, Create(2)]);
        var weak = CommitList.Create([Create(1) with { ProofHash = other }, Create(2) with { ProofHash = other }]);

        Assert.Equal([own, other], strong.Overrule(weak).Listed.Select(one => one.ProofHash));
    }

    [Fact]
    public void Merge_KeepsACommitOffMain_InEitherOrder()
    {
        var (plain, offMain) = (Create(1), Create(1) with { Aliases = ModelAliases.None.WithoutMain() });

        Assert.True(Assert.Single(CommitList.Create([plain, offMain]).Listed).Aliases.IsOffMain);
        Assert.True(Assert.Single(CommitList.Create([offMain, plain]).Listed).Aliases.IsOffMain);
    }

    internal static CommitAttachment Create(int number) => new(
        "org/m", number.ToString("x40", CultureInfo.InvariantCulture), Hash256.Compute(BitConverter.GetBytes(number)),
        Bytes: 1, Files: 1, AddedMs: number);

    private static CommitAttachment[] Draw(Random random) =>
    [
        .. Enumerable.Range(0, random.Next(1, 30)).Select(_ => Create(random.Next(5)) with
        {
            ManifestHash = Hash256.Compute([(byte)random.Next(2)]),
            ProofHash = random.Next(2) == 0 ? null : Hash256.Compute([(byte)random.Next(2)]),
            AddedMs = random.Next(4),
            Round = (uint)Math.Max(0, random.Next(-6, 4)),
            IsHistory = random.Next(2) == 0,
            WasPublic = random.Next(3) == 0,
            Hazards = [.. random.GetItems<string>(["contains-code", "contains-pickle"], random.Next(2))],
            Aliases = ModelAliases.Create(
                random.GetItems<string>([GitRef.Main, "dev", "v1"], random.Next(3))
                    .Select(name => new GitRef(name, random.Next(2) == 0, random.Next(3)))
                    .Select(one => one with { IsIncidental = random.Next(2) == 0 }),
                [], isOffMain: random.Next(3) == 0),
        }),
    ];
}
