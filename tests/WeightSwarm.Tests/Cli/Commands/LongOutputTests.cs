using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Output of commands that would fill many screens.</summary>
public sealed class LongOutputTests
{
    [Fact]
    public async Task Drain_OnATerminal_ShowsOnlyTheRowsWithTheFewestCopies()
    {
        var reply = Samples.Drain();
        for (var n = 0; n < 300; n++)
        {
            reply.Releases.Add(new ReleaseInfo(reply.Releases[0]) { Model = $"org/m{n}", Copies = n == 299 ? 0u : 1 });
            reply.Trash.Add(reply.Trash[0]);
        }

        var text = await RunAsync(reply, isTerminal: true, "drain", "show");

        Assert.Matches(@"HANDING OVER.*\norg/m299@", text);
        Assert.Equal(3, text.Split("And 291 more").Length);
        Assert.InRange(text.Split('\n').Length, 20, 60);
        Assert.InRange((await RunAsync(reply, isTerminal: false, "drain", "show")).Split('\n').Length, 602, 620);
    }

    [Fact]
    public async Task Health_OnATerminal_SummarisesWithTheWorstFirst()
    {
        var text = await RunAsync(CreateHealth(), isTerminal: true, "health");

        Assert.StartsWith("502 of 2000 models are not safe.", text);
        Assert.Contains("By risk: 1 lost, 1 critical, 500 thin, 1498 safe.", text, StringComparison.Ordinal);
        Assert.Matches(@"RISK.*\norg/m1999 .* lost.*\norg/m1000 .* critical.*\norg/m\d+ .* thin", text);
        Assert.Contains(
            "And 1980 more models at equal or lower risk; `weightswarm health --wide` lists all.", text,
            StringComparison.Ordinal);
        Assert.Contains("org/m1999: some of its data is lost", text, StringComparison.Ordinal);
        Assert.InRange(text.Split('\n').Length, 20, 50);
    }

    [Theory]
    [InlineData(999, "999 B")]
    [InlineData(1_001, "1.1 kB")]
    [InlineData(90_000_000_000, "90 GB")]
    [InlineData(90_000_000_001, "90.1 GB")]
    [InlineData(99_950_000_000, "100 GB")]
    [InlineData(100_000_000_001, "101 GB")]
    [InlineData(999_000_000_001, "1 TB")]
    public async Task Health_CountsSurvivors_AndAsksOnlyForTheNextCopy_RoundedUp(ulong missing, string printed)
    {
        var reply = CreateHealth();
        foreach (var model in reply.Models) model.SurvivesLocationLoss = model.Counted >= 2;
        reply.SpaceNeededBytes = 5_200_000_000_000;
        reply.SpaceForNextCopy = new() { Name = "org/m1000", Copies = 1, MissingBytes = missing };

        var text = await RunAsync(reply, isTerminal: true, "health");

        Assert.Equal("Models that would survive the loss of any one location: 1998 of 2000.", text.Split('\n')[1]);
        Assert.Matches($@"\n{printed} more space, .* would complete copy 2 of org/m1000\.\n", text);
        Assert.DoesNotContain("5.2 TB", text, StringComparison.Ordinal);
        Assert.Contains("5.2 TB", await RunAsync(reply, 120, "health", "--wide"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "org/m1999")]
    [InlineData(false, "org/m0")]
    public async Task Health_WideOrPiped_ListsEverything(bool isTerminal, string first)
    {
        var text = await RunAsync(CreateHealth(), isTerminal, isTerminal ? ["health", "--wide"] : ["health"]);

        var rows = text.Split('\n').Where(line => line.Contains(" of 3   ", StringComparison.Ordinal)).ToList();
        Assert.Equal(2_000, rows.Count);
        Assert.StartsWith($"{first} ", rows[0]);
        Assert.Equal(500, text.AsSpan().Count(": incomplete;"));
        Assert.Equal(500, text.AsSpan().Count("`weightswarm why"));
        Assert.DoesNotContain("And ", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Show_OnATerminal_ListsTheLargestFilesAndTheWorstHolders()
    {
        var text = await RunAsync(CreateShow(), isTerminal: true, "show", "org/model");

        Assert.Matches(@"FILE\n.* f9999.bin\n.* f9998.bin\n", text);
        Assert.Contains("And 9980 more files, ", text, StringComparison.Ordinal);
        Assert.Matches(@"LAST SEEN\nnode29 .* no .*\nnode28 .* ago\n", text);
        Assert.Contains("And 10 more nodes (10 counted, 10 online); --wide", text, StringComparison.Ordinal);
        Assert.InRange(text.Split('\n').Length, 40, 70);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Show_WideOrPiped_ListsEverything(bool isTerminal)
    {
        var text = await RunAsync(CreateShow(), isTerminal, isTerminal ? ["show", "m", "--wide"] : ["show", "m"]);

        Assert.Matches(@"FILE\n.* f0.bin\n", text);
        Assert.Matches($@"LAST SEEN\nnode{(isTerminal ? 29 : 0)} ", text);
        Assert.Equal((10_000, 30), (text.AsSpan().Count(".bin\n"), text.AsSpan().Count("\nnode")));
    }

    [Theory]
    [InlineData(4, 80)]
    [InlineData(300, 80)]
    [InlineData(300, 60)]
    public async Task Why_OfInterleavedParts_FitsAScreen_WithTheWorstFirst(int nodes, int width)
    {
        var reply = CreateWhy(nodes);

        var text = await RunAsync(reply, width, "why", "m");

        Assert.InRange(text.Split('\n').Length, 10, 31);
        Assert.Matches(@"\n\n1 part: 0 copies; 3 more needed\n", text);
        Assert.Matches(@"\n\n  node3 .*does not count \(\d+ parts\)", text);
        Assert.Contains("Next for 1 part: step 999", text, StringComparison.Ordinal);
        Assert.Contains("Copies are missing: ben is full.", text, StringComparison.Ordinal);
        Assert.Equal(1_000, (await RunAsync(reply, width, "why", "m", "--wide")).AsSpan().Count("  next: "));
        Assert.Equal(1_000, (await RunAsync(reply, isTerminal: false, "why", "m")).AsSpan().Count("  next: "));
    }

    [Theory]
    [InlineData(1, 80)]
    [InlineData(500, 80)]
    [InlineData(500, 60)]
    [InlineData(500, 200)]
    public async Task Plan_OfInterleavedParts_FitsAScreen_WithWorkFirst(int models, int width)
    {
        var reply = new PlanReply();
        for (var n = 0u; n < 1_000; n++)
            reply.Lines.Add(new PlanLine
            {
                Model = $"org/m{n / 2 % models}",
                Action = n % 2 == 0 ? "keep" : "wait",
                FirstSlice = n,
                LastSlice = n,
                Bytes = 1_000_000_000,
                Reason = $"reason {n}, which is long enough to be wrapped into several lines on most terminals",
            });

        var text = await RunAsync(reply, width, "plan");

        Assert.InRange(text.Split('\n').Length, 3, 32);
        Assert.Matches(@"WHY\norg/m0 .*wait", text);
        if (models == 1) Assert.Matches(@"org/m0 +500 parts +500 GB .*keep", text);
        else Assert.Matches(@"And 9\d\d more rows", text);
        foreach (var all in new[] { await RunAsync(reply, 80, "plan", "--wide"), await RunAsync(reply, 0, "plan") })
            Assert.Equal(1_000, all.AsSpan().Count("\norg/m"));
    }

    private static WhyReply CreateWhy(int nodes) => new()
    {
        Model = new ModelInfo(Samples.Model()) { Slices = 1_000 },
        Verdict = new() { Obstacle = "ben is full" },
        CommitNotes = { Enumerable.Range(0, nodes / 4).Select(n => $"commit {n} is lost") },
        Slices =
        {
            Enumerable.Range(0, 1_000).Select(n => new WhySlice
            {
                Slice = (uint)n,
                Durable = n == 999 ? 0 : 1 + (uint)(n % 2),
                Need = n == 999 ? 3 : 2 - (uint)(n % 2),
                Next = $"step {n}",
                Copies = { new WhyCopy { NodeId = $"node{n % nodes}", Counted = n % nodes != 3, Reason = "present" } },
            }),
        },
    };

    private static Task<string> RunAsync(IMessage reply, bool isTerminal, params string[] args) =>
        RunAsync(reply, isTerminal ? 120 : 0, args);

    /// <summary>Runs a command on a terminal of this width; 0 stands for a pipe.</summary>
    private static async Task<string> RunAsync(IMessage reply, int width, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        var run = new CliRun { IsTerminal = width > 0, Width = width, Variables = { ["NO_COLOR"] = "1" } };
        return (await daemon.RunAsync(run, args)).Out;
    }

    private static HealthReply CreateHealth() => new()
    {
        Models =
        {
            Enumerable.Range(0, 2_000).Select(number => number switch
            {
                1999 => Samples.Health($"org/m{number}", "lost", 0),
                1000 => Samples.HealthWithoutASpareNode($"org/m{number}", "critical", 1),
                >= 100 and < 600 => new ModelHealth(Samples.Health($"org/m{number}", "thin", 2))
                {
                    HasSpareNode = true,
                    Missing = new MissingFiles { Count = 1 },
                },
                _ => Samples.Health($"org/m{number}", "safe", 3),
            }),
        },
    };

    private static ShowReply CreateShow() => new()
    {
        Model = Samples.Model(),
        Files = { Enumerable.Range(0, 10_000).Select(n => new V1.FileInfo { Path = $"f{n}.bin", Bytes = (ulong)n }) },
        Holders =
        {
            Enumerable.Range(0, 30).Select(
                n => new HolderInfo { NodeId = $"node{n}", Counted = n != 29, Online = n != 28, AbsentS = 60 }),
        },
    };
}
