using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Output of <c>health</c> and <c>show</c> that would fill many screens.</summary>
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

    private static async Task<string> RunAsync(IMessage reply, bool isTerminal, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        var run = new CliRun { IsTerminal = isTerminal, Width = 120, Variables = { ["NO_COLOR"] = "1" } };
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
