using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Output;

/// <summary>The result that <c>add</c> prints for one model and for several.</summary>
public sealed class AddedModelsReportTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SeveralModels_GetALineEach_AndOneSummary(bool isTerminal) => Assert.Equal("""
        Added org/a@r1, 3 GB
        Added org/b@r1, 3 GB
        Added org/c@r1, 3 GB
        Note:        org/a: saved a proof that all files match Git commit aaaaaaaaaaaa (likewise the other 2)
        Total:       3 models, 9 GB; `weightswarm health` shows their state
        To meet every target, the network needs at least 3 GB more donated space, on nodes that do not have a copy yet.
        At present, c is offline. `weightswarm status` shows what to do.

        """, await AddAsync([Create('a'), Create('b'), Create('c')], isTerminal));

    [Theory]
    [InlineData(false, "Added org/a")]
    [InlineData(true, "Already arriving: org/a")]
    public async Task ArrivingModel_IsNotSaidToBeStored(bool isExisting, string headline)
    {
        var result = new AddResult(Create('a')) { Existing = isExisting, Holders = 0, LacksParts = true };
        result.Model.Arriving = new() { Bytes = 690_000_000_000, BytesArrived = 120_000_000_000 };

        var output = await AddAsync([result], isTerminal: true);

        Assert.StartsWith(headline, output, StringComparison.Ordinal);
        Assert.Matches("Arriving: +120 GB of 690 GB; nodes fetch the rest from the hub\n", output);
        Assert.DoesNotMatch("Stored on|this one", output);
    }

    [Fact]
    public async Task WideOutput_HasEachModelsDetails_AndOneFigureForTheSpace()
    {
        var lines = (await AddAsync([Create('b'), Create('a')], isTerminal: false, "--wide")).Split('\n');
        Assert.Equal(2, lines.Count(line => line.StartsWith("ID:", StringComparison.Ordinal)));
        Assert.Contains("2 GB", Assert.Single(lines, line => line.Contains("donated space", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Summary_KeepsEveryWarning_WithItsModels()
    {
        List<AddResult> results = [.. "abcdefg".Select(Create)];
        foreach (var result in results[..6]) result.Notes.Add("warning: the licence differs");
        results[0].Notes.Add(["missing: 'one'", "and 3 more of this kind", "dangerous-pickle: 'a.bin' runs os.system"]);
        results[1].Notes.Add(["missing: 'two'", "dangerous-pickle: 'b.bin' runs eval"]);
        results[2].Facts = Samples.Facts();
        results[3].Facts = new ModelFactsInfo { Hazards = { "dangerous-pickle" } };
        (results[4].Preserved, results[4].Holders) = (true, 0);
        results[5].Needed.Add(new NeededInfo { Model = "org/base", State = "none" });

        var output = await AddAsync(results, isTerminal: true);

        string[] expected =
        [
            "Warning:     org/a: the licence differs (likewise org/b, org/c, org/d, org/e, org/f)\n",
            "Warning:     org/a: missing: 'one', and 3 more of this kind\n",
            "Warning:     org/b: missing: 'two'\n",
            "Warning:     org/a: dangerous-pickle: 'a.bin' runs os.system\n",
            "Warning:     org/b: dangerous-pickle: 'b.bin' runs eval\n",
            "org/c@r1, 3 GB; incomplete; 1 broken file; contains-pickle\n",
            "org/d@r1, 3 GB; do not load it",
            "org/e@r1, 3 GB; no complete copy is online\n",
            "\norg/f also needs org/base",
        ];
        Assert.All(expected, text => Assert.Contains(text, output, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", 0, true, null)]
    [InlineData("", 0, false, "7 weight files")]
    [InlineData("llama", 0, true, "llama")]
    [InlineData("", 1000, true, "1,000 parameters")]
    public async Task OneModel_ShowsOnlyKnownFacts_AndNoShards(
        string architecture, ulong parameters, bool isTerminal, string? weights)
    {
        var result = Create('a');
        result.Facts =
            new() { Architecture = architecture, Parameters = parameters, ShardsPresent = 7, ShardsExpected = 7 };
        var output = await AddAsync([result], isTerminal);
        var line = Array.Find(output.Split('\n'), line => line.StartsWith("Weights:", StringComparison.Ordinal));
        Assert.Equal(weights, line?["Weights:".Length..].Trim());
        Assert.DoesNotContain("shard", output, StringComparison.OrdinalIgnoreCase);
    }

    private static AddResult Create(char letter) => new()
    {
        Model = new ModelInfo(Samples.Model()) { Name = $"org/{letter}" },
        Holders = 1,
        Notes = { $"saved a proof that all files match Git commit {new string(letter, 12)}" },
        SpaceNeededBytes = (ulong)(letter - 'a' + 1) * 1_000_000_000,
        Obstacle = $"{letter} is offline",
    };

    private static async Task<string> AddAsync(List<AddResult> results, bool isTerminal, params string[] options)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.OnAdd = request => results.Single(result => result.Model.Name == request.Path);
        var run = new CliRun { IsTerminal = isTerminal, Width = 200, Variables = { ["NO_COLOR"] = "1" } };
        var ran = await daemon.RunAsync(run, ["add", "--yes", .. results.Select(one => one.Model.Name), .. options]);
        Assert.Equal(0, ran.Code);
        return ran.Out;
    }
}
