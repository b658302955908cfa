using System.Reflection;
using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Output of <c>status</c>, written for a donor who checks it about once a week.</summary>
public sealed class StatusTests
{
    public static TheoryData<string> Kinds => [.. _kinds.Select(kind => kind.Name)];

    private static readonly DiagnosticKind[] _kinds = [.. typeof(DiagnosticKinds)
        .GetFields(BindingFlags.Public | BindingFlags.Static).Select(field => (DiagnosticKind)field.GetValue(null)!)];

    [Fact]
    public async Task Status_StartsWithVerdict_ThenShowsContribution()
    {
        var result = await FakeDaemon.Run(CreateHealthyReply(), "status");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.Equal("""
            No problems.

            You keep 12 models alive, 340 GB. Yours is one of the last two copies online of 2 of them.

            Your disk:   500 GB donated, 1.2 GB used, 499 GB free
            Now:         sending 1.2 MB/s
            Network:     try, 14 other nodes, 12 online

            """, result.Out);
    }

    [Theory]
    [InlineData(0, 0, 0, "This node stores no models.")]
    [InlineData(1, 1, 1, "You keep 1 model alive, 340 GB. Yours is the last copy online.")]
    [InlineData(1, 0, 1, "Yours is one of the last two copies online.")]
    [InlineData(9, 2, 2, "Yours is the last copy online of 2 of them.")]
    [InlineData(9, 2, 5, "Yours is the last copy online of 2 of them, and one of the last two of 3 more.")]
    [InlineData(9, 0, 0, "You keep 9 models alive, 340 GB.\n")]
    public async Task Status_ReportsLastCopies(uint models, uint only, uint last, string expected)
    {
        var reply = CreateHealthyReply();
        (reply.ModelsHeld, reply.ModelsOnlyHere, reply.ModelsLastCopies) = (models, only, last);
        Assert.Contains(expected, await ReadAsync(reply), StringComparison.Ordinal);
    }

    /// <summary>When there is only one problem, the first line gives its summary and remedy.</summary>
    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task SingleDiagnostic_AppearsInFirstLineWithRemedy(string name)
    {
        var kind = _kinds.Single(kind => kind.Name == name);
        Assert.InRange(kind.Brief.Length, 1, 42);
        var diagnostic = DiagnosticMapper.Map(new Diagnostic(kind, "", "What is so", "Run `weightswarm verify`"));
        var reply = CreateHealthyReply();
        reply.Troubles.Add(diagnostic);
        var lines = await ReadAsync(reply);
        if (kind.Severity == Severity.Note)
        {
            Assert.StartsWith("No problems.\n", lines, StringComparison.Ordinal);
            return;
        }
        Assert.StartsWith($"1 problem needs attention: {kind.Brief}. Next: `{diagnostic.Command}`", lines);
        Assert.Equal("weightswarm verify", diagnostic.Command);
    }

    [Fact]
    public async Task SingleDiagnostic_WithoutACommand_GivesTheFirstSentenceOfItsRemedy()
    {
        var reply = CreateHealthyReply();
        reply.Troubles.Add(
            DiagnosticMapper.Map(new Diagnostic(DiagnosticKinds.KeyShared, "", "What is so", "Stop one. Then wait")));

        Assert.StartsWith(
            "1 problem needs attention: two nodes share one key. Next: Stop one.\n", await ReadAsync(reply));
    }

    [Fact]
    public async Task Diagnostics_WithTheSameRemedy_AreGrouped()
    {
        const string remedy = "Invite somebody: `weightswarm invite`";
        var reply = CreateHealthyReply();
        reply.Troubles.Add(DiagnosticMapper.Map(new Diagnostic(DiagnosticKinds.ModelAtRisk, "", "One copy", remedy)));
        reply.Troubles.Add(DiagnosticMapper.Map(new Diagnostic(DiagnosticKinds.NoSpareNode, "", "Alone", remedy)));
        var one = await ReadAsync(reply);
        Assert.StartsWith("1 problem needs attention: a model is down to its last copy", one);
        Assert.Contains($"\n\nOne copy. Alone.\n{remedy}.\n\nYou keep", one, StringComparison.Ordinal);
        reply.Troubles.Add(
            DiagnosticMapper.Map(new Diagnostic(DiagnosticKinds.DonationUnavailable, "/d", "/d is away", "Mount it")));
        var two = await ReadAsync(reply);
        Assert.StartsWith(
            "2 problems need attention.\n\n1. A model is down to its last copy\n   One copy. Alone.\n", two);
        Assert.Contains(
            "\n2. A donated disk is unavailable\n   /d is away.\n   Mount it.\n", two, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fetches_ShowProgressOrWaitReason()
    {
        var reply = CreateHealthyReply();
        reply.Fetches.Add(new FetchInfo { Name = "a/b", Bytes = 16_000_000_000, BytesDone = 12_000_000_000 });
        reply.Fetches.Add(new FetchInfo { Name = "c/d", WaitsFor = "the hub asks for a token" });
        var text = await ReadAsync(reply);
        Assert.Contains("Fetching:    a/b, 12 GB of 16 GB\n", text, StringComparison.Ordinal);
        Assert.Contains("Fetching:    c/d, waiting: the hub asks for a token\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ModelThatCannotLoad_IsNamed_WithItsRemedy()
    {
        var reply = CreateHealthyReply();
        reply.Troubles.Add(DiagnosticMapper.Map(
            new Diagnostic(DiagnosticKinds.DependencyMissing, "a/base", "a/lora needs a/base", "Add it")));

        Assert.Contains("a/lora needs a/base. Add it\n", await ReadAsync(reply), StringComparison.Ordinal);
    }

    [Fact]
    public async Task NotesOfANewNode_GiveOnlyTheNextStep()
    {
        var reply = CreateHealthyReply();
        reply.NodesKnown = 0;
        var alone = DiagnosticKinds.NoSpareNode with { Severity = Severity.Note, Brief = "too few nodes" };
        reply.Troubles.Add(DiagnosticMapper.Map(new Diagnostic(alone, "", "Forward ports", "Invite someone. Or wait")));
        reply.Troubles.Add(DiagnosticMapper.Map(new Diagnostic(DiagnosticKinds.NoBackup, "", "Details", "Save it")));

        Assert.EndsWith(
            $"Note:        too few nodes. Invite someone\nNote:        {DiagnosticKinds.NoBackup.Brief}. Save it\n",
            await ReadAsync(reply), StringComparison.Ordinal);
    }

    [Fact]
    public async Task PauseAndNotes_AreShown_EvenWithoutProblems()
    {
        var reply = CreateHealthyReply();
        reply.Paused.Add(new PauseReasonInfo { Name = "owner", Text = "until 18:30", Remedy = "`weightswarm resume`" });
        reply.Troubles.Add(DiagnosticMapper.Map(new Diagnostic(DiagnosticKinds.PortsClosed, "", "Closed", "")));
        var text = await ReadAsync(reply);
        Assert.StartsWith("No problems.\n", text);
        Assert.Contains("Now:         paused until 18:30: `weightswarm resume`\n", text, StringComparison.Ordinal);
        Assert.Contains("other nodes cannot connect to this one: run `weightswarm status --wide` for details\n", text,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(80)]
    [InlineData(40)]
    public async Task Screen_FitsTheTerminal(int width)
    {
        var reply = CreateHealthyReply();
        reply.Troubles.Add(DiagnosticMapper.Map(new Diagnostic(
            DiagnosticKinds.DonationUnavailable, "/mnt/disk2", "The donation /mnt/disk2 is away",
            "Mount its volume, such as with `sudo mount -a`")));
        reply.Fetches.Add(new FetchInfo { Name = "organisation/model-of-a-long-name", Bytes = 9, BytesDone = 3 });
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        var terminal = new CliRun { IsTerminal = true, Width = width, Variables = { ["NO_COLOR"] = "1" } };
        var text = (await daemon.RunAsync(terminal, ["status"])).Out;
        Assert.StartsWith("1 problem needs attention: a donated", text);
        Assert.All(text.Split('\n'), line => Assert.InRange(line.Length, 0, width));
    }

    [Theory]
    [InlineData("--wide")]
    [InlineData("-v")]
    public async Task Wide_AddsNodeDetails(string option)
    {
        var reply = CreateHealthyReply();
        reply.Reach = new ReachInfo { DhtNodes = 300 };
        reply.Audits = new AuditInfo { CopiesPassed = 7 };
        var text = (await FakeDaemon.Run(reply, "status", option)).Out;
        Assert.StartsWith("No problems.\n", text);
        Assert.All(
            [Samples.NodeA, "300 nodes", "7 passed, 0 failed", "/srv/weights", "version 0.1.0"],
            fact => Assert.Contains(fact, text, StringComparison.Ordinal));
    }

    private static StatusReply CreateHealthyReply() => new()
    {
        NodeId = Samples.NodeA,
        Version = "0.1.0",
        Ports = new Ports(),
        Network = Samples.Network(),
        Donations = { Samples.Donation() },
        NodesKnown = 14,
        NodesOnline = 12,
        ModelsHeld = 12,
        BytesHeld = 340_000_000_000,
        ModelsLastCopies = 2,
        Traffic = new TrafficInfo { Up = 1_200_000, Down = 500 },
    };

    /// <summary>
    /// Returns the output of <c>status</c> without the --state option that suggested commands carry for the fake
    /// daemon.
    /// </summary>
    private static async Task<string> ReadAsync(StatusReply reply)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        var text = (await daemon.RunAsync("status")).Out;
        return text.Replace($" --state {daemon.StateFolder}", "", StringComparison.Ordinal);
    }
}
