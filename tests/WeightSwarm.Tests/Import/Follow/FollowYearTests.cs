using System.Globalization;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Follow;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Import.Follow.GeneratedLab;

namespace WeightSwarm.Tests.Import.Follow;

/// <summary>Follows a generated lab for a year with the default timers. WEIGHTSWARM_SEED repeats one seed.</summary>
public sealed class FollowYearTests(ITestOutputHelper output)
{
    // The first state, two more after the usual wait, one for each fourfold wait up to a day, and the head.
    private const int MaxRevisionsOfARun = 7;

    public static TheoryData<int> AllSeeds => [.. Enumerable.Range(1, 100)];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public Task EveryRelease_IsPreservedOrReported(int seed) => RunAsync(
        Environment.GetEnvironmentVariable("WEIGHTSWARM_SEED") is { } text
            ? int.Parse(text, CultureInfo.InvariantCulture) : seed);

    [Theory]
    [MemberData(nameof(AllSeeds))]
    [Trait("takes", "soak")]
    public Task EveryRelease_IsPreservedOrReported_InAHundredYears(int seed) => RunAsync(seed);

    private async Task RunAsync(int seed)
    {
        output.WriteLine($"seed {seed}");
        var lab = new GeneratedLab(seed);
        // The smaller budget is too small for the old models alone.
        var rule = FollowRule.Create("lab", "https://hub.example", isOnce: false) with
        {
            BudgetBytes = (seed % 2 == 0 ? 300 : 2_000) * GB,
            Exclude = ["*-draft"],
        };
        var (curator, releases) = (new SimulatedCurator(lab, rule), new ReleaseLog(lab));

        // The last changes need their quiet time.
        while (lab.NowMs < EndMs || lab.NextEventMs < long.MaxValue) await curator.StepAsync(releases.Observe);
        for (var endMs = lab.NowMs + 15 * Day; lab.NowMs < endMs;) await curator.StepAsync(releases.Observe);

        output.WriteLine(
            $"{releases.Lasting.Count} lasting states, {curator.Published.Count} entries, " +
            $"{curator.Published.Sum(one => one.Commits.Count)} commits, {curator.Notifications.Count} notifications");
        Assert.NotEmpty(releases.Lasting);
        foreach (var (repository, index) in releases.Lasting) CheckPreservedOrNamed(repository, index, curator, seed);
        CheckPublished(curator, lab, seed);
        CheckBudget(curator, rule.BudgetBytes, seed);
        CheckNotifications(curator, lab, seed);
        CheckNetworkBytes(curator, seed);
    }

    /// <summary>Has four nodes with a target of two place the entries in order, and counts what they store.</summary>
    private void CheckNetworkBytes(SimulatedCurator curator, int seed)
    {
        var storedBytes = 0L;
        // Space is plentiful, so repositories do not affect each other, and small catalogues are quicker to plan.
        foreach (var (index, revisions) in curator.Published.GroupBy(one => one.Repository).Index())
        {
            var network = new RevisionNetwork(seed * 100 + index, 1 << 30, 0, 2_000 * GB, 2_000 * GB, 2_000 * GB);
            foreach (var published in revisions)
            {
                network.Add(revisions.Key.Name, published.Commit.ListManifestFiles());
                network.Settle();
                // Attached files as small as these are on every node.
                var attached = published.Commits.SelectMany(commit => commit.Files).Except(published.Commit.Files);
                storedBytes += attached.Sum(file => file.Bytes) * network.Members.Count;
            }
            storedBytes += network.StoredBytes;
        }
        var distinct = curator.Published.SelectMany(one => one.Commits).SelectMany(commit => commit.Files)
            .DistinctBy(LabCommit.GetHash).Sum(file => file.Bytes);
        var copies = (double)storedBytes / distinct;
        output.WriteLine($"{copies:0.000} copies of {distinct / GB} GB");
        Assert.True(copies is >= 2 and <= 2.01, $"seed {seed}: the network stores each byte {copies} times");
    }

    private static void CheckPreservedOrNamed(LabRepository repository, int index, SimulatedCurator curator, int seed)
    {
        var (commit, sinceMs) = repository.Heads[index];
        var isLast = index == repository.Heads.Count - 1;
        // A correction that the lab itself replaced is not a release, but its weights are.
        var isPreserved = curator.Published.Exists(one => isLast
            ? one.Commits.Exists(other => other.Files.SequenceEqual(commit.Files))
            : !commit.Weights.Except(one.Commit.Weights).Any());
        var isNamed = repository.Names.Exists(name => curator.NamedMs.GetValueOrDefault(name) >= sinceMs);
        Assert.True(
            isPreserved || isNamed || repository.Name.EndsWith("-draft", StringComparison.Ordinal),
            $"seed {seed}: head {index} of {repository.Name} was lost in silence");
    }

    private static void CheckPublished(SimulatedCurator curator, GeneratedLab lab, int seed)
    {
        var entries = curator.Published.ConvertAll(one => one.Model.Entry);
        foreach (var revisions in curator.Published.GroupBy(one => one.Repository))
        {
            var (repository, about) = (revisions.Key, $"seed {seed}: {revisions.Key.Name}");
            Assert.True(repository.IsAcceptable, $"{about} must not be published");
            Assert.True(
                revisions.SelectMany(one => one.Commits).All(one => one.IsComplete),
                $"{about} was published incomplete");
            Assert.True(
                !repository.IsStrangers || !curator.Published.Exists(
                    one => one.Repository != repository && one.Repository.Name == repository.Name),
                $"{about} has taken another repository's name");
            Assert.True(
                revisions.DistinctBy(one => string.Join(' ', one.Commit.Weights)).Count() == revisions.Count(),
                $"{about} has two entries for one set of weights");
            // One later set of weights may follow the upload or the training run.
            Assert.True(revisions.Count() <= MaxRevisionsOfARun + 1, $"{about} has {revisions.Count()} revisions");
            var heads = revisions.SelectMany(one => one.Commits)
                .Where(one => one.Files.SequenceEqual(repository.Head.Files)).Select(one => one.Id).ToList();
            // A name that has entries of its own does not lead to one under a former name, as the manual says.
            var isRevertedPastRename = entries.ListCommits().Where(one => one.Model == repository.Name).ToList()
                is [_, ..] named && !named.Exists(one => heads.Contains(one.Revision));
            if (heads.Count > 0 && repository.IsPublic && !isRevertedPastRename)
                Assert.True(
                    heads.Contains(Resolve(repository.Name, entries)?.Revision ?? ""),
                    $"{about} does not name its head");
        }
        var superseded = curator.Unfinished.Where(job => lab.Find(job.Model) is { } now
            && curator.Published.Exists(one => one.Commits.Contains(now.Head)));
        Assert.Empty(superseded);
    }

    private static ModelCommit? Resolve(string name, List<CatalogueEntry> entries) =>
        ModelReferenceResolver.Resolve(name, new(entries.ListCommits())).Commit;

    private static void CheckBudget(SimulatedCurator curator, long budget, int seed)
    {
        long CountWeights(IEnumerable<PublishedCommit> published) => published.SelectMany(one => one.Commit.Files)
            .Where(file => file.Sha256.Length > 0).DistinctBy(file => file.Sha256).Sum(file => file.Bytes);

        var all = CountWeights(curator.Published);
        var old = CountWeights(curator.Published.Where(one => one.Repository.IsOld));
        Assert.True(all <= budget && old <= budget / 4 * 3, $"seed {seed}: {all} bytes, of which {old} are old");
        Assert.InRange(curator.Plan.UsedBytes, all, Math.Min(budget, all + GB / 100));
    }

    private static void CheckNotifications(SimulatedCurator curator, GeneratedLab lab, int seed)
    {
        var missed = curator.Notifications.Where(alert => alert.Diagnostic.Kind.Name == "follow-missed").ToList();
        Assert.DoesNotContain(missed, alert => alert.About.EndsWith("-draft", StringComparison.Ordinal));
        foreach (var name in lab.Repositories.Where(one => !one.IsAcceptable).SelectMany(one => one.Names))
            Assert.True(
                missed.Count(alert => alert.About == name) <= lab.Repositories.Count(one => one.Names.Contains(name)),
                $"seed {seed}: {name} was reported more than once");
    }

    /// <summary>Records the heads that were complete and reachable for an hour without a break.</summary>
    private sealed class ReleaseLog(GeneratedLab lab)
    {
        private readonly Dictionary<LabRepository, (int Index, long SinceMs)> _current = [];

        public HashSet<(LabRepository Repository, int Index)> Lasting { get; } = [];

        public void Observe()
        {
            foreach (var repository in lab.Repositories)
            {
                var index = repository.Heads.Count - 1;
                if (!lab.IsReachable || !repository.IsPublic || !repository.Head.IsComplete)
                    _current.Remove(repository);
                else if (!_current.TryGetValue(repository, out var seen) || seen.Index != index)
                    _current[repository] = (index, lab.NowMs);
                else if (lab.NowMs - seen.SinceMs >= Hour) Lasting.Add((repository, index));
            }
        }
    }
}
