using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Protocol.Records;

public sealed class HeldCommitsCodecTests
{
    [Theory]
    [InlineData(1, 32)]
    [InlineData(70, 400)]
    [InlineData(5_000, 3_000)]
    public void AllCommits_AreConfirmedInFewBytes(int count, int maxBytes)
    {
        var entry = Create(Enumerable.Range(0, count));

        var report = WriteAll(entry);

        Assert.InRange(report.Length, 1, maxBytes);
        Assert.All(HeldCommitsCodec.Read(entry, report), one => Assert.Equal(CommitPresence.Complete, one));
    }

    [Fact]
    public void OneDamagedCommitAmongThousands_IsTheOnlyAbsentOne()
    {
        var entry = Create(Enumerable.Range(0, 3_000));
        var complete = Enumerable.Range(0, 3_000).Except([700]).Select(CommitFixture.Hash).ToHashSet();

        var read = HeldCommitsCodec.Read(entry, HeldCommitsCodec.Write(entry, complete));

        Assert.Equal([(700, CommitPresence.Absent)], read.Index().Where(one => one.Item != CommitPresence.Complete));
    }

    [Fact]
    public void CommitsThatTheAuthorHasNotSeen_AreUnknown_AndLeaveOtherRunsConfirmed()
    {
        var report = WriteAll(Create(Enumerable.Range(0, 300).Except([100])));

        var read = HeldCommitsCodec.Read(Create(Enumerable.Range(0, 301)), report);

        Assert.Equal((CommitPresence.Unknown, CommitPresence.Unknown), (read[100], read[300]));
        Assert.All(read[..64].Concat(read[129..300]), one => Assert.Equal(CommitPresence.Complete, one));
    }

    [Fact]
    public void DifferentLists_NeverGiveAWrongAnswer_OrAnOversizedReport()
    {
        for (var seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            var (all, perMs) = (Enumerable.Range(0, random.Next(1, 3_000)), random.GetItems([1, 1, 5, 9_999], 1)[0]);
            List<int> Sample(IEnumerable<int> numbers)
            {
                var dropped = random.GetItems([0, 0, 0.002, 0.5], 1)[0];
                return [.. numbers.Where(_ => random.NextDouble() >= dropped)];
            }
            var (written, seen) = (Sample(all), Sample(all));
            var complete = Sample(written).Select(CommitFixture.Hash).ToHashSet();

            var report = HeldCommitsCodec.Write(Create(written, perMs), complete);

            Assert.True(report.Length < 10 << 10, $"seed {seed}: {report.Length} bytes");
            var entry = Create(seen, perMs);
            foreach (var (commit, presence) in entry.Attachments.Zip(HeldCommitsCodec.Read(entry, report)))
            {
                var isComplete = complete.Contains(commit.ManifestHash);
                var wrong = isComplete ? CommitPresence.Absent : CommitPresence.Complete;
                Assert.True(presence != wrong, $"seed {seed}: commit {commit.Revision} is {presence}");
            }
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("ff")]
    [InlineData("0a7f00")]
    [InlineData("0a03010203")]
    [InlineData("12020805")]
    public void MalformedReport_SaysNothing(string hex) => Assert.Equal(
        [CommitPresence.Unknown], HeldCommitsCodec.Read(Create([1]), ByteString.CopyFrom(Convert.FromHexString(hex))));

    private static ByteString WriteAll(CatalogueEntry entry) =>
        HeldCommitsCodec.Write(entry, entry.Attachments.Select(commit => commit.ManifestHash).ToHashSet());

    private static CatalogueEntry Create(IEnumerable<int> numbers, int perMs = 1) => SwarmFixture.Model(0, 1) with
    {
        Attachments = [.. numbers.Select(one => CommitFixture.Commit(one, SwarmFixture.Now.UnixMs + one / perMs))],
    };
}
