using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>The request that each command sends to the daemon.</summary>
public class RequestTests
{
    private static readonly AddEvent _added = new() { Result = new AddResult { Model = Samples.Model() } };

    [Fact]
    public async Task NetworkCreate_WithOptions_SendsThem() => await AssertRequestAsync(
        new CreateNetworkRequest
        {
            Name = "n",
            Copies = 3,
            Pace = "drill",
            Domains = "node",
            SliceBytes = 64 << 20,
            Private = true,
        },
        new NetworkReply(),
        "network", "create", "n", "--copies", "3", "--pace", "drill", "--domains", "node", "--slice", "64MiB",
        "--private");

    [Fact]
    public async Task NetworkCreate_WithoutOptions_LeavesThemToTheDaemon() =>
        await AssertRequestAsync(new CreateNetworkRequest { Name = "n" }, new NetworkReply(), "network", "create", "n");

    [Fact]
    public async Task NetworkJoin_SendsTheInvite() =>
        await AssertRequestAsync(
            new JoinNetworkRequest { Invite = "wsw1abc" }, new NetworkReply(), "network", "join", "wsw1abc");

    [Fact]
    public async Task Donate_RelativePath_IsMadeAbsolute() => await AssertRequestAsync(
        new DonateRequest { Bytes = 500_000_000_000, Path = Path.GetFullPath("some folder") },
        new DonationsReply(), "donate", "500GB", "some folder");

    [Theory]
    [InlineData(500_000_000_000, "", "500", "GB")]
    [InlineData(500_000_000_000, "/d", "500", "GB", "/d")]
    [InlineData(500_000_000_000, "/d", "0,5TB", "/d")]
    [InlineData(1_500_000_000_000, "/d", "1.5", "tb", "/d")]
    [InlineData(2_000_000_000_000, "", "2000000", "MB")]
    [InlineData(1_000_000, "/d", "1000000", "/d")]
    [InlineData(500_000_000, "/GB", "500MB", "/GB")]
    [InlineData(0, "/d", "0", "/d")]
    public async Task Donate_SizeInAnyNotation_IsParsed(ulong bytes, string path, params string[] words) =>
        await AssertRequestAsync(
            new DonateRequest { Bytes = bytes, Path = path }, new DonationsReply(), ["donate", .. words]);

    [Theory]
    [InlineData(10_000, "", "all")]
    [InlineData(5_000, "/d", "50%", "/d")]
    [InlineData(5_000, "/d", "50", "%", "/d")]
    [InlineData(1_250, "", "12,5%")]
    public async Task Donate_Percentage_SendsTheShare(uint share, string path, params string[] words) =>
        await AssertRequestAsync(
            new DonateRequest { Bytes = ulong.MaxValue, Share = share, Path = path }, new DonationsReply(),
            ["donate", .. words]);

    [Fact]
    public async Task Donate_WithoutPath_LeavesItToTheDaemon() =>
        await AssertRequestAsync(new DonateRequest { Bytes = 0 }, new DonationsReply(), "donate", "0");

    [Theory]
    [InlineData("90s", 90)]
    [InlineData("30min", 1800)]
    [InlineData("36h", 129_600)]
    [InlineData("7d", 604_800)]
    public async Task Deadline_InAnyUnit_IsSentInSeconds(string text, ulong seconds)
    {
        await AssertRequestAsync(new DonateRequest { Bytes = 0, DeadlineS = seconds }, new DonationsReply(),
            "donate", "0", "--deadline", text);
        await AssertRequestAsync(new DrainRequest { Action = DrainAction.Start, DeadlineS = seconds }, new DrainReply(),
            "drain", "--deadline", text);
    }

    [Fact]
    public async Task Drain_Subcommands_SendTheirAction()
    {
        await AssertRequestAsync(new DrainRequest { Action = DrainAction.Start }, new DrainReply(), "drain");
        await AssertRequestAsync(new DrainRequest(), new DrainReply(), "drain", "show");
        await AssertRequestAsync(new DrainRequest { Action = DrainAction.Cancel }, new DrainReply(), "drain", "cancel");
    }

    [Fact]
    public async Task Add_WithOptions_SendsThem() => await AssertRequestAsync(
        new AddRequest
        {
            Path = Path.GetFullPath("m"),
            Name = "org/model",
            Licence = "MIT",
            Revision = "r",
            Copies = 4,
            Force = true,
            Origin = "https://hub.example/m/",
        },
        _added, "add", "m", "--name", "org/model", "--licence", "MIT", "--revision", "r", "--copies", "4", "--force",
        "--origin", "https://hub.example/m/");

    [Fact]
    public async Task Add_WithoutOptions_LeavesThemToTheDaemon() => await AssertRequestAsync(
        new AddRequest { Path = "/m", Name = "org/model", Licence = "MIT" },
        _added, "add", "/m", "--name", "org/model", "--license", "MIT");

    [Theory]
    [InlineData("org/model")]
    [InlineData("org/model@v1")]
    [InlineData("hf:org/model")]
    [InlineData("https://huggingface.co/org/model/tree/v1")]
    public async Task Add_HubModel_SendsHubSource(string model) => await AssertRequestAsync(
        new AddRequest { Path = model, FromHub = new HubSource { Model = model, Files = { "*Q4*" } } },
        _added, "add", model, "--files", "*Q4*");

    [Fact]
    public async Task Add_WithNameOptionOrExistingPath_TreatsArgumentAsPath()
    {
        await AssertRequestAsync(
            new AddRequest { Path = Path.GetFullPath("org/model"), Name = "a/b" }, _added,
            "add", "org/model", "--name", "a/b");
        var here = Path.GetRelativePath(Environment.CurrentDirectory, AppContext.BaseDirectory.TrimEnd('/'));
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.OnPreview = _ => new PreviewReply { Models = { new PreviewInfo { Path = "/found" } } };
        daemon.ReplyWith(_added);
        Assert.Equal(0, (await daemon.RunAsync("add", Path.Combine(here, "."))).Code);
        Assert.All(daemon.Control.Requests, request => Assert.Null(((AddRequest)request).FromHub));
    }

    [Fact]
    public async Task Add_WithoutLicence_SendsNone() => await AssertRequestAsync(
        new AddRequest { Path = "/m", Name = "org/model" }, _added, "add", "/m", "--name", "org/model");

    [Fact]
    public async Task Health_WithModel_SendsIt() =>
        await AssertRequestAsync(new HealthRequest { Model = "org/model" }, new HealthReply(), "health", "org/model");

    [Fact]
    public async Task Health_WithoutModel_SendsNone() =>
        await AssertRequestAsync(new HealthRequest(), new HealthReply(), "health");

    [Fact]
    public async Task Restore_RelativeFolder_IsMadeAbsolute() => await AssertRequestAsync(
        new RestoreRequest { Model = "m", Folder = Path.GetFullPath("../there") },
        new RestoreEvent { Result = new RestoreResult { Model = Samples.Model() } }, "restore", "m", "../there");

    [Fact]
    public async Task Restore_SelectedFiles_SendsTheGlobsInOrder() => await AssertRequestAsync(
        new RestoreRequest { Model = "m", Folder = "/r", Files = { "*.json", "a/**" } },
        new RestoreEvent { Result = new RestoreResult { Model = Samples.Model() } },
        "restore", "m", "/r", "--files", "*.json", "--files", "a/**");

    [Theory]
    [InlineData("", "restore", "--drill")]
    [InlineData("m", "restore", "--drill", "m")]
    [InlineData("m", "restore", "m", "--drill", "--into", "/t")]
    public async Task RestoreDrill_SendsOnlyTheModel(string model, params string[] args) => await AssertRequestAsync(
        new RestoreRequest { Model = model, Drill = true },
        new RestoreEvent { Result = new RestoreResult { Model = Samples.Model(), Drill = new DrillInfo() } }, args);

    [Fact]
    public async Task Limits_Set_SendsRatesAndTimes() => await AssertRequestAsync(
        new SetLimitsRequest { Up = 500_000, Down = 0, When = { "mon-fri 08:00-18:00", "sat" } }, new LimitsReply(),
        "limits", "set", "--up", "500kB/s", "--down", "unlimited", "--when", "mon-fri 08:00-18:00", "--when", "sat");

    [Fact]
    public async Task Limits_SetOneDirection_LeavesTheOtherUnchanged() => await AssertRequestAsync(
        new SetLimitsRequest { Down = 2_000_000 }, new LimitsReply(), "limits", "set", "--down", "2MB");

    [Fact]
    public async Task Limits_Clear_NamesTheRule() => await AssertRequestAsync(
        new ClearLimitsRequest { When = { "sat" } }, new LimitsReply(), "limits", "clear", "--when", "sat");

    [Fact]
    public async Task Pause_SendsDurationOnlyIfGiven()
    {
        await AssertRequestAsync(new PauseRequest { Seconds = 5400 }, new PauseReply(), "pause", "90min");
        await AssertRequestAsync(new PauseRequest(), new PauseReply(), "pause");
    }

    [Fact]
    public async Task Labels_SetOne_LeavesOthersUnchanged() => await AssertRequestAsync(
        new SetLabelsRequest { Site = "attic" }, new LabelsReply(), "labels", "set", "--site", "attic");

    [Fact]
    public async Task Labels_Clear_RemovesAll() => await AssertRequestAsync(
        new SetLabelsRequest { Operator = "", Site = "", Asn = 0, Country = "" }, new LabelsReply(), "labels", "clear");

    [Theory]
    [InlineData("AS3320", 3320)]
    [InlineData("as4200000000", 4200000000)]
    [InlineData("64512", 64512)]
    [InlineData("0", 0)]
    public async Task Labels_SetAsn_SendsItsNumber(string text, uint number) => await AssertRequestAsync(
        new SetLabelsRequest { Asn = number }, new LabelsReply(), "labels", "set", "--asn", text);

    [Fact]
    public async Task Labels_SetCountry_SendsIt() => await AssertRequestAsync(
        new SetLabelsRequest { Country = "de" }, new LabelsReply(), "labels", "set", "--country", "de");

    [Fact]
    public async Task Labels_AreShown() =>
        await AssertRequestAsync(new ShowLabelsRequest(), new LabelsReply(), "labels");

    [Fact]
    public async Task Limits_AreShown() =>
        await AssertRequestAsync(new ShowLimitsRequest(), new LimitsReply(), "limits");

    [Fact]
    public async Task Show_RequestsMetainfo_OnlyWithTorrentOption()
    {
        var reply = new ShowReply { Model = Samples.Model() };
        await AssertRequestAsync(new ShowRequest { Model = "m" }, reply, "show", "m");
        reply.Metainfo = ByteString.CopyFromUtf8("d4:infodee");
        var file = Path.Combine(Directory.CreateTempSubdirectory("weightswarm-cli-").FullName, "m.torrent");
        await AssertRequestAsync(
            new ShowRequest { Model = "m", WithMetainfo = true }, reply, "show", "m", "--torrent", file);
        Assert.Equal("d4:infodee", await File.ReadAllTextAsync(file));
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
    }

    private static async Task AssertRequestAsync(IMessage request, IMessage reply, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        var result = await daemon.RunAsync(args);
        Assert.True(result.Code == 0, result.Error);
        Assert.Equal(request, Assert.Single(daemon.Control.Requests));
    }
}
