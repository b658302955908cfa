using WeightSwarm.Cli.Commands;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Health;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Models;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>Tests every surface against one table of situations, seen by the founder, whose friend is ben.</summary>
public sealed class ModelVerdictTests
{
    private const string Ben = @"ben \(\w+\)", Invite = "weightswarm invite|do/invite", Last = "last copy";
    private const string Approve = "network approve|review-approval", Home = "v4:45.1.1.0/24";
    private const string NoDisk = "missing disk|disk missing";

    private static readonly AdviceContext _founder = new(IsFounder: true);

    private static readonly Dictionary<string, Situation> _table = new()
    {
        ["lost"] = new(Pair(), "lost", "lost", "bring it back|review-add"),
        ["missing disk"] = new(Pair().HoldsAway(1, 1_000, 0), "missing disk", NoDisk, "Reconnect"),
        ["holder offline"] = new(Away().Holds(2, 0), "no copy online", $"{Ben}(:| is) offline", "switch"),
        ["one online"] = new(Away().Holds(1, 0).Holds(2, 0), "one copy online", $"{Ben} is offline", "switch"),
        ["unapproved holder"] = new(
            Pair().Holds(2, 0).Node(1, free: 0), "no copy that counts", $"{Ben} awaits approval", Approve,
            With(MemberStanding.Unapproved)),
        ["unapproved"] = new(Held(), Last, $"{Ben} awaits approval", Approve, With(MemberStanding.Unapproved)),
        ["unconfirmed"] = new(Held(), Last, $"{Ben} has an unconfirmed", Approve, With(MemberStanding.Unconfirmed)),
        ["blocked"] = new(Held(), Last, $"{Ben} is blocked", Invite, With(MemberStanding.Blocked)),
        ["no donation"] = new(
            Held(), Last, $"{Ben} donates no space", "donate some",
            ben => ben with { DonatedBytes = 0, FreeBytes = 0 }),
        ["full"] = new(Held().Node(2, free: 0), Last, $"{Ben} is full", "donate more"),
        ["too little space"] = new(Held().Node(2, free: 1 << 20), Last, $"{Ben} has too little free", "donate more"),
        ["withdrawn models"] = new(
            Held().Node(2, free: 0), Last, $"withdrawn models use 9 GB on {Ben}", "unshare --withdrawn",
            ben => ben with { WithdrawnBytes = 9 * SwarmFixture.Gigabyte }),
        ["declines"] = new(
            Held().Declining(2, new ModelDeclineRule { Name = "org/*" }), Last, $"{Ben} declines", Invite),
        ["draining"] = new(Held().Node(2, draining: true), Last, $"{Ben} is draining", Invite),
        ["offline"] = new(Away().Holds(1, 0), Last, $"{Ben} is offline", "switch"),
        ["no path"] = new(
            Held().BehindNat(usesRelays: true, 1, 2).Server(9, relays: false), Last, $"{Ben} cannot reach", "relay")
        {
            Peer = 9,
        },
        ["shared location"] = new(
            Held().WithCopies(2, FailureDomainRule.Subnet).Node(1, subnet: Home).Node(2, subnet: Home), Last,
            $"{Ben} shares a location with this node", "--domains node|review-locations"),
    };

    // In these, the network has never had a second place for a copy.
    private static readonly string[] _nextSteps =
        ["unapproved", "unconfirmed", "blocked", "no donation", "draining", "shared location"];

    public static TheoryData<string, int> ListSituations()
    {
        var rows = new TheoryData<string, int>();
        foreach (var name in _table.Keys)
        {
            rows.Add(name, 1);
            rows.Add(name, 3);
        }
        return rows;
    }

    [Theory]
    [MemberData(nameof(ListSituations))]
    public void EverySurface_GivesTheSameVerdict(string name, int models)
    {
        var situation = _table[name];
        var reach = situation.Build(models);
        var problem = Assert.Single(ModelDiagnostics.CheckModels(reach, isFounder: true));
        var surfaces = Render(reach);

        Assert.Equal(_nextSteps.Contains(name), problem.IsNextStep);
        var subject = models == 1 ? "a model" : "3 models";
        Assert.Matches(problem.IsNextStep ? "second copy" : $"^{subject} .*{situation.Brief}$", problem.Kind.Brief);
        Assert.DoesNotMatch(@"`|\. ", problem.Text);
        Assert.All(surfaces, surface =>
        {
            var (where, text) = surface;
            // For a lost model, `why` shows the loss in its list of parts.
            if ((where, name) != ("why", "lost")) Assert.Matches(situation.Cause, text);
            if (where != "list") Assert.Matches(situation.Remedy, text);
            if (situation.Remedy != "donate more") Assert.DoesNotMatch("Ask .* to donate more", text);
            if (situation.Remedy != Invite) Assert.DoesNotMatch(Invite, text);
            if (situation.Brief != Last) Assert.DoesNotMatch("(its|their|the) last copy|Only one copy is left", text);
            if (situation.Cause == NoDisk) Assert.DoesNotMatch("all here|alive|on this machine", text);
        });
    }

    [Fact]
    public void LostModelAndLastCopy_AreSeparateProblems()
    {
        var view = Held().Node(2, free: 0).With(SwarmFixture.Model(1, slices: 1)).SeenBy(1);

        var problems = ModelDiagnostics.CheckModels(PeerReachability.FromView(view, SwarmFixture.Now)).ToList();

        Assert.Equal(
            ["org/model-1: a model is lost", "org/model-0: a model is down to its last copy"],
            Alert.FromDiagnostics(problems).Select(alert => alert.Text));
        Assert.NotEqual(problems[0].About, problems[1].About);
        Assert.Equal("WeightSwarm on nas: model lost, model at risk", Notify(problems).Title);
    }

    [Theory]
    [InlineData(true, Severity.Attention)]
    [InlineData(false, Severity.Note)]
    public void WaitingFriend_IsAProblem_ForThoseWhoCanApprove(bool isCurator, Severity severity)
    {
        var problems = NetworkDiagnostics.Check(_table["unapproved"].Build(1), isCurator: isCurator).ToList();

        var waiting = Assert.Single(problems, problem => problem.Kind.Name == "members-wait");
        Assert.Equal((severity, isCurator), (waiting.Kind.Severity, waiting.Command.Length > 0));
        Assert.All(problems, problem => Assert.DoesNotMatch(Invite, problem.Remedy));
    }

    [Fact]
    public void WithdrawnModels_AreNoted_OnlyWhileACopyLacksSpace()
    {
        var view = _table["withdrawn models"].Build(1).View;
        var ben = view.Nodes[SwarmFixture.Id(2)];

        Assert.Matches($"^Withdrawn models use 9 GB on {Ben}$", Check(ben)?.Text);
        Assert.Empty(Check(ben)!.Command);
        Assert.Equal(
            "weightswarm unshare --withdrawn",
            WithdrawalDiagnostics.CheckKept(view with { Self = ben.Id }, SwarmFixture.Now)?.Command);
        Assert.Null(Check(ben with { FreeBytes = SwarmFixture.Gigabyte }));
        Assert.Null(Check(ben with { Standing = MemberStanding.Blocked }));

        Diagnostic? Check(NodeView node) => WithdrawalDiagnostics.CheckKept(
            view with { Nodes = view.Nodes.SetItem(node.Id, node) }, SwarmFixture.Now);
    }

    [Fact]
    public void MissingDisk_IsDrawnAsMissing_AndNamesThisNode()
    {
        var page = Render(_table["missing disk"].Build(1)).Single(surface => surface.Where == "page").Text;

        Assert.Contains("because this node has a missing disk", page, StringComparison.Ordinal);
        Assert.DoesNotMatch("not checked yet|holds all of it|Copies are missing", page);
    }

    [Fact]
    public void GroupedProblems_GiveTheirCauseOnce() => Assert.Equal(
        "A, because x. B. C, because y.",
        string.Join(' ', DiagnosticGrouper.Describe(
            [new() { Text = "A, because x" }, new() { Text = "B, because x" }, new() { Text = "C, because y" }])));

    [Fact]
    public void EmptyNode_PromisesToFetch_OnlyIfItCan()
    {
        Assert.True(Promises(_ => { }));
        Assert.False(Promises(node => node.Donations.Clear()));
        Assert.False(Promises(node => node.Donations[0].State = "away"));
        Assert.False(Promises(node => node.Donations[0].UsedBytes = 100));
        Assert.False(Promises(node => node.Donations[0].ReserveBytes = 100));
        Assert.False(Promises(node => node.Network.CharterKnown = false));
        Assert.False(Promises(node => node.Paused.Add(new V1.PauseReasonInfo())));
        Assert.False(Promises(node => node.Troubles.Add(new V1.TroubleInfo { Name = "not-counted" })));

        static bool Promises(Action<V1.StatusReply> change)
        {
            var status = new V1.StatusReply
            {
                Network = new() { CharterKnown = true },
                Donations = { new V1.DonationInfo { State = "present", QuotaBytes = 100, VolumeFreeBytes = 100 } },
            };
            change(status);
            return LocalHoldingFormatter.Summarise(status, showsSize: false)
                .Contains("fetches copies", StringComparison.Ordinal);
        }
    }

    [Fact]
    public void ArrivingModel_IsNoAlarmOnAnySurface()
    {
        var reach = PeerReachability.FromView(ArrivalTests.Create().Holds(1, 0).SeenBy(1), SwarmFixture.Now);

        var surfaces = Render(reach);

        Assert.Empty(ModelDiagnostics.CheckModels(reach, isFounder: true));
        Assert.All(surfaces, surface => Assert.DoesNotMatch("lost|safe|preserved|alive|danger", surface.Text));
        Assert.All(
            surfaces.Where(surface => surface.Where is "health" or "why" or "list" or "page"),
            surface => Assert.Matches("[Aa]rriving: 1 GB of 4 GB", surface.Text));
    }

    [Fact]
    public void Ls_NamesAMissingDisk() => Assert.Matches(NoDisk, Print(text => text.Line(
        LsCommand.FormatLocalShare(text, Describe(_table["missing disk"].Build(1).View.Models[0])))));

    private static List<(string Where, string Text)> Render(PeerReachability reach)
    {
        var (view, now, owner) = (reach.View, DateTimeOffset.UnixEpoch, DashboardActionControls.Owner);
        var verdicts = new ModelVerdictEvaluator(reach, _founder);
        var rows = view.Models.Zip(ModelHealthReport.Enumerate(reach), (model, rated) => new ModelRow(
            Describe(model), ModelHealthHandler.Map(rated, verdicts.Decide(model, rated), view, withChoices: true),
            null)).ToList();
        var problems = ModelDiagnostics.CheckModels(reach, isFounder: true).ToList();
        var held = view.Models.Where(model => Describe(model).SlicesHeld > 0)
            .ToDictionary(model => model.Entry.ModelId, _ => SliceSet.All(1));
        var status = new V1.StatusReply
        {
            Network = new() { Name = "friends", CharterKnown = true },
            ModelsHeld = (uint)held.Count,
            Unusable = LocalHoldingMapper.FindUnusable(reach, held),
            Troubles = { problems.Select(problem => DiagnosticMapper.Map(problem)) },
        };
        var health = new V1.HealthReply { Models = { rows.Select(row => row.Health!) } };
        var why = new V1.WhyReply
        {
            Model = rows[0].Model,
            Verdict = ReplicationPlanHandler.FindVerdict(reach, view.Models[0], _founder, hasMoved: false),
        };
        return
        [
            ("status", Print(text => StatusSummaryPrinter.Write(text, status, status.Troubles))),
            ("doctor", Print(text => DiagnosticReport.WriteActionable(text, status.Troubles, now: null))),
            ("health", Print(new ModelHealthTextReport(health, TimeProvider.System).Write)),
            ("why", Print(text => WhyCommand.WriteText(text, why))),
            ("alert", Notify(problems).Text),
            ("overview", OverviewHeadlineSection.Render(status, owner, now).ToString()),
            ("list", ModelList.Render(rows, owner, now).ToString()),
            ("page", ModelStatusHeadline.Render(new() { Model = why.Model }, rows[0].Health, owner, now).ToString()),
        ];
    }

    private static V1.ModelInfo Describe(ModelView model) => new()
    {
        Name = model.Entry.Model,
        InfoHashV2 = $"{model.Entry.ModelId}",
        Slices = 1,
        Arriving = ModelReplyMapper.MapArrival(model),
        SlicesHeld = (uint)model.Holders.Count(holder => holder.Node == SwarmFixture.Id(1)),
        SlicesUnavailable = LocalHoldingMapper.CountUnavailable(model, SwarmFixture.Id(1)),
    };

    private static Notification Notify(List<Diagnostic> problems) =>
        Notification.FromChanges(new AlertChanges([.. Alert.FromDiagnostics(problems)], [], 0), "nas");

    private static string Print(Action<TextOutput> write)
    {
        using var output = new StringWriter();
        write(new TextOutput(output, TimeProvider.System, colour: false));
        return output.ToString();
    }

    private static SwarmFixture Pair() =>
        new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 2);

    private static SwarmFixture Held() => Pair().Holds(1, 0);

    private static SwarmFixture Away() => Pair().Node(2, absentMs: 5_000);

    private static Func<NodeView, NodeView> With(MemberStanding standing) =>
        ben => ben with { Standing = standing, AcceptsNothingNew = true };

    /// <summary><c>Brief</c>, <c>Cause</c> and <c>Remedy</c> are the patterns to expect.</summary>
    private sealed record Situation(
        SwarmFixture Swarm, string Brief, string Cause, string Remedy, Func<NodeView, NodeView>? Change = null)
    {
        public int Peer { get; init; } = 2;

        public PeerReachability Build(int models)
        {
            var one = Swarm.SeenBy(1);
            var ben = one.Nodes[SwarmFixture.Id(2)] with { Name = "ben" };
            var all = Enumerable.Range(0, models).Select(n => one.Models[0] with { Entry = SwarmFixture.Model(n, 1) });
            var view = one with
            {
                Nodes = one.Nodes.SetItem(ben.Id, Change?.Invoke(ben) ?? ben),
                Models = [.. all.OrderBy(model => model.Entry.ModelId)],
            };
            return new(view, new NodeConnectivity(view, [], [SwarmFixture.Id(Peer)]), SwarmFixture.Now);
        }
    }
}
