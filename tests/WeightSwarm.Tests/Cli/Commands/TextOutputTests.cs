using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Human-readable output of the commands.</summary>
public class TextOutputTests
{
    [Fact]
    public async Task Ls_PrintsATableWithoutBorders()
    {
        var result = await FakeDaemon.Run(new ListReply { Models = { Samples.Model() } }, "ls");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.Equal("""
            NAME        REVISION   SIZE   HERE                        STATE
            org/model   r1         3 GB   2 of 3 parts, your folder   active

            """, result.Out);
    }

    [Fact]
    public async Task ModelWithMissingFile_IsMarkedIncompleteInListings()
    {
        var model = Samples.Model();
        var health = Samples.Health("org/model", "safe", 3);
        model.Missing = new MissingFiles { Count = 2, Paths = { "model-00002-of-00004.safetensors" } };
        health.Missing = model.Missing;
        const string line = "\norg/model@r1: incomplete; missing: model-00002-of-00004.safetensors and 1 more\n";
        var ls = await FakeDaemon.Run(new ListReply { Models = { model } }, "ls");
        Assert.Contains("active, incomplete\n", ls.Out, StringComparison.Ordinal);
        Assert.Contains(line, ls.Out, StringComparison.Ordinal);
        var result = await FakeDaemon.Run(new HealthReply { Models = { health } }, "health");
        Assert.StartsWith("The model is safe. Some of its files are missing.\n", result.Out);
        Assert.Contains("   safe, incomplete   ", result.Out, StringComparison.Ordinal);
        Assert.Contains(line, result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invite_IsPrintedOnItsOwnLine() =>
        Assert.Equal("wsw1abc\n", (await FakeDaemon.Run(new InviteReply { Invite = "wsw1abc" }, "invite")).Out);

    [Fact]
    public async Task Magnet_IsPrintedOnItsOwnLine()
    {
        var reply = new ShowReply { Model = Samples.Model(), Magnet = "magnet:?xt=x" };
        Assert.Equal("magnet:?xt=x\n", (await FakeDaemon.Run(reply, "show", "m", "--magnet")).Out);
    }

    [Fact]
    public async Task Drain_ShowsRemainingDataAndWaitReason()
    {
        var now = DateTimeOffset.UtcNow;
        var reply = Samples.Drain();
        reply.DeadlineMs = (ulong)now.AddHours(36).AddMinutes(1).ToUnixTimeMilliseconds();
        reply.Trash[0].EmptiedMs = (ulong)now.AddDays(6.5).ToUnixTimeMilliseconds();
        var result = await FakeDaemon.Run(reply, "drain", "show");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.Equal("""
            Draining: 12 parts (1.1 GB) left to hand over.
            Deadline in 1 day: data is then deleted even if other nodes have not copied it.
            Your own files (3 parts) are kept and remain shared.

            FOLDER          GIVEN     USED   PARTS    TRASH   STAYS FREE   DISK FREE   STATE
            /srv/weights   500 GB   1.2 GB      12   134 MB         5 GB      700 GB   present

            GIVING UP      PARTS         SIZE   WHY     ELSEWHERE   PHASE     NOW
            org/model@r1   parts 2-5   256 MB   drain   1 of 2      waiting   waits for copies elsewhere: 1 of 2 seen

            TRASH OF       PARTS     SIZE   WHY     COPIES ELSEWHERE      DELETED
            org/model@r1       2   134 MB   drain   1 known, not proven   in 6 days

            """, result.Out);
    }

    [Fact]
    public async Task Health_ModelDeclinedByAllNodes_ShowsReason()
    {
        var health = Samples.Health("a/a", "thin", 2);
        health.WantedByNobody = "of 2 other nodes 2 decline it (2 by licence MIT)";
        var result = await FakeDaemon.Run(new HealthReply { Models = { health } }, "health");
        Assert.Contains(
            "\na/a: 2 of 3 copies, and no other node can take one: of 2 other nodes 2 decline it (2", result.Out,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drain_CancelledOrFinished_IsReported()
    {
        Assert.StartsWith("Not draining.\n", (await FakeDaemon.Run(new DrainReply(), "drain", "cancel")).Out,
            StringComparison.Ordinal);
        Assert.StartsWith("Drained: this node no longer stores any data for the network.\n",
            (await FakeDaemon.Run(new DrainReply { Draining = true }, "drain", "show")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Show_DescribesTheWeights()
    {
        var reply = new ShowReply { Model = Samples.Model(), Facts = Samples.Facts() };
        Assert.Contains("""
            Weights:     LlamaForCausalLM, 8,030,261,248 parameters, 3 weight files
            Data types:  BF16 8,030,261,248 (16.1 GB)
            Warning:     incomplete, with 3 of 4 weight files; missing: model-00002-of-00004.safetensors
            Safety:      has pickle files, which can run code when loaded (contains-pickle)
            Broken:      1 weight file in an invalid format, stored unchanged

            """, (await FakeDaemon.Run(reply, "show", "m")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Show_EntryWithoutWeightMetadata_OmitsWeights()
    {
        var result = await FakeDaemon.Run(new ShowReply { Model = Samples.Model() }, "show", "m");
        Assert.DoesNotContain("Weights:", result.Out, StringComparison.Ordinal);
        Assert.Equal(0, result.Code);
    }

    [Theory]
    [InlineData("safe", 0)]
    [InlineData("thin", 0)]
    [InlineData("endangered", 10)]
    [InlineData("critical", 10)]
    [InlineData("lost", 10)]
    public async Task Health_RiskAboveThin_Exits10(string risk, int code)
    {
        var reply = new HealthReply { Models = { Samples.Health("a/a", "safe", 3), Samples.Health("b/b", risk, 1) } };
        var text = await FakeDaemon.Run(reply, "health");
        Assert.Equal((code, ""), (text.Code, text.Error));
        var json = await FakeDaemon.Run(reply, "health", "--json");
        Assert.Equal(code, json.Code);
    }

    [Fact]
    public async Task Health_IsBrief_AndWideExplainsTheCounts()
    {
        var reply = new HealthReply
        {
            Models = { Samples.HealthWithoutASpareNode("a/a", "thin", 2), Samples.Health("b/b", "safe", 3) },
        };
        var result = await FakeDaemon.Run(reply, "health");
        Assert.Equal("""
            1 of 2 models is not safe.

            MODEL   COPIES   RISK   SIZE
            a/a     2 of 3   thin   3 GB
            b/b     3 of 3   safe   3 GB

            a/a: 2 of 3 copies: no node can take another. Invite one with `weightswarm invite`
            b/b: 2 of its 3 copies online, and another copy is in progress

            """, result.Out);
        var wide = await FakeDaemon.Run(reply, "health", "--wide");
        Assert.Contains("NOT YET CHECKED", wide.Out, StringComparison.Ordinal);
        Assert.Contains("A copy counts towards the target while", wide.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Why_CollapsesAdjacentIdenticalSlices()
    {
        var reply = new WhyReply
        {
            Model = Samples.Model(),
            Slices = { CreateCountedSlice(0), CreateCountedSlice(1), CreateUncountedSlice(2, 1),
                CreateUncountedSlice(4, 1) },
        };
        var result = await FakeDaemon.Run(reply, "why", "m");
        Assert.Equal("""
            org/model@r1: the target is 5 copies of each of its 3 parts

            parts 0-1: 2 copies, 1 audited, 0 online
              aaaaaaaaaaaa   counts: present; checked lately
              bbbbbbbbbbbb   counts: present
              next: nothing

            part 2: 1 copy, 0 audited, 0 online
              aaaaaaaaaaaa   does not count: same subnet
              next: nothing

            part 4: 1 copy, 0 audited, 0 online
              aaaaaaaaaaaa   does not count: same subnet
              next: nothing

            """, result.Out);
    }

    [Fact]
    public async Task Plan_PrintsALinePerRangeWithItsReason()
    {
        var line = new PlanLine
        {
            Action = "take",
            Model = "org/model",
            Revision = "r1",
            FirstSlice = 2,
            LastSlice = 5,
            Bytes = 4_000_000_000,
            Urgency = "U1",
            Reason = "two copies are missing",
            DueInMs = 90_000,
        };
        var result = await FakeDaemon.Run(new PlanReply { Lines = { line } }, "plan");
        Assert.Equal("""
            MODEL       PARTS   SIZE   HURRY   WHAT   WHEN          WHY
            org/model   2-5     4 GB   great   take   in 1 minute   two copies are missing

            """, result.Out);
    }

    [Theory]
    [InlineData(4000, 1500, "4000 torrents, each once every 25 minutes\n")]
    [InlineData(60_000, 6000, "once every 1 hour: not often enough to keep all of them listed in the DHT\n")]
    public async Task Status_ShowsTheAnnounceInterval(uint torrents, uint seconds, string text)
    {
        var reach = new ReachInfo { DhtNodes = 300, Announced = torrents, AnnounceS = seconds };
        var reply = new StatusReply { NodeId = Samples.NodeA, Ports = new Ports(), Reach = reach };
        var result = await FakeDaemon.Run(reply, "status", "--wide");
        Assert.Contains(text, result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_WithoutNetwork_SuggestsNextStep()
    {
        var result = await FakeDaemon.Run(new StatusReply { NodeId = Samples.NodeA, Ports = new Ports() }, "status");
        Assert.Contains("Network:     none yet\n", result.Out, StringComparison.Ordinal);
        Assert.Contains("`weightswarm donate SIZE`", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_WithControlCharacters_CannotReachTheTerminal()
    {
        var model = Samples.Model();
        model.Name = "org/\u001b[31mred\r\n";
        var result = await FakeDaemon.Run(new ListReply { Models = { model } }, "ls");
        Assert.Contains("org/\uFFFD[31mred\uFFFD\uFFFD", result.Out, StringComparison.Ordinal);
        Assert.DoesNotContain('\u001b', result.Out);
    }

    [Theory]
    [InlineData(true, null, true)]
    [InlineData(true, "1", false)]
    [InlineData(true, "", true)]
    [InlineData(false, null, false)]
    public async Task Colour_IsUsedOnlyOnATerminal_UnlessNoColorIsSet(bool isTerminal, string? noColor, bool coloured)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new HealthReply { Models = { Samples.Health("a/a", "safe", 3) } });
        var run = new CliRun { IsTerminal = isTerminal };
        if (noColor is not null) run.Variables["NO_COLOR"] = noColor;
        var result = await daemon.RunAsync(run, ["health"]);
        Assert.Equal(coloured, result.Out.Contains("\u001b[", StringComparison.Ordinal));
        Assert.Contains("safe", result.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Progress_IsShownOnStderr_OnlyOnATerminal(bool isTerminal)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(
            new AddEvent
            {
                Progress = new AddProgress
                {
                    Phase = "hashing",
                    File = "x/weights [1].bin",
                    BytesDone = 5,
                    BytesTotal = 10,
                },
            },
            new AddEvent { Result = new AddResult { Model = Samples.Model() } });
        var run = new CliRun { IsTerminal = isTerminal, Variables = { ["NO_COLOR"] = "1" } };
        var result = await daemon.RunAsync(run, ["add", "/m", "--name", "a/b", "--licence", "MIT"]);
        Assert.Equal(0, result.Code);
        Assert.StartsWith("Added org/model@r1\n", result.Out, StringComparison.Ordinal);
        Assert.Equal(isTerminal, result.Error.Contains("hashing weights [1].bin", StringComparison.Ordinal));
        if (!isTerminal) Assert.Empty(result.Error);
    }

    [Theory]
    [InlineData(false, "Joined org/model@r1\n")]
    [InlineData(true, "Already shared and unchanged: org/model@r1\n")]
    public async Task Add_CataloguedModel_ReportsJoinAndHolderCount(bool held, string headline)
    {
        var added = new AddResult { Model = Samples.Model(), Existing = true, Held = held, Holders = 3 };
        var result = await FakeDaemon.Run(new AddEvent { Result = added }, "add", "/m", "--name", "a/b");
        Assert.Equal(0, result.Code);
        Assert.StartsWith(headline, result.Out, StringComparison.Ordinal);
        Assert.Contains(
            "3 nodes online with a complete copy, including this one", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Show_WithoutLocalMetainfo_WritesNoFile()
    {
        var file = Path.Combine(Path.GetTempPath(), $"weightswarm-{Guid.NewGuid():N}.torrent");
        var result = await FakeDaemon.Run(new ShowReply { Model = Samples.Model() }, "show", "m", "--torrent", file);
        Assert.Equal(7, result.Code);
        Assert.Contains("has not fetched the .torrent", result.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(file));
    }

    [Fact]
    public async Task Version_NeedsNoDaemon()
    {
        var result = await CliRun.ExecuteAsync("version", "--state", "/nonexistent");
        Assert.Equal(0, result.Code);
        Assert.Matches(@"^weightswarm \d+\.\d+\.\d+\n$", result.Out);
    }

    [Theory]
    [InlineData("wait", "a: b", "reworded", "this node is waiting: a: b")]
    [InlineData("check", "a", "here: check: a", "here: check: a")]
    public async Task Why_OwnAction_ComesFromItsField(
        string action, string reason, string next, string expected)
    {
        var reply = new WhyReply
        {
            Model = new() { Name = "org/model", Slices = 1 },
            Slices = { new WhySlice { Durable = 1, OwnAction = action, OwnReason = reason, Next = next } },
        };
        var result = await FakeDaemon.Run(reply, "why", "m");
        Assert.Contains($"  next: {expected}\n", result.Out, StringComparison.Ordinal);
    }

    private static WhySlice CreateCountedSlice(uint number) => new()
    {
        Slice = number,
        Durable = 2,
        Verified = 1,
        Next = "nothing",
        Copies =
        {
            new WhyCopy
            {
                NodeId = Samples.NodeA, Counted = true, Verified = true, Reason = "present; checked lately",
            },
            new WhyCopy { NodeId = Samples.NodeB, Counted = true, Reason = "present" },
        },
    };

    private static WhySlice CreateUncountedSlice(uint number, uint durable) => new()
    {
        Slice = number,
        Durable = durable,
        Next = "nothing",
        Copies = { new WhyCopy { NodeId = Samples.NodeA, Reason = "same subnet" } },
    };
}
