using System.Reflection;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Checks that the remedy of every kind of problem is executed, unless there is a stated reason.</summary>
public sealed class RemedyCoverageTests
{
    private static readonly Dictionary<string, string> _withoutFix = new()
    {
        ["checking"] = "it ends by itself",
        ["machine-busy"] = "it ends by itself",
        ["task-failing"] = "the node retries, and the fix depends on the error",
        ["daemon-starting"] = "it ends by itself",
        ["many-nodes-gone"] = "it ends by itself",
        ["origin-unusable"] = "other sources are used",
        ["origin-changed"] = "`health` only explains, and the target rises by itself",
        ["audits-failed"] = "`why` only explains, and other nodes replace the copies",
        ["handover"] = "it ends by itself, or with a remedy of model-at-risk",
        ["key-waiting"] = "it ends by itself once another node is online",
    };

    private static readonly Dictionary<string, string> _notExecuted = new()
    {
        ["key-shared"] = "no command: the owner must choose which of the two machines to stop",
        ["founder-absent"] = "needs a shifted clock: FounderSuccessionTests runs the printed command",
        ["not-findable"] = "needs a DHT to show its effect: FindableConsentTests runs the printed command",
        ["dht-limited"] = "needs a DHT to show its effect: DhtLimitTests runs the printed command",
        ["dht-unlimited"] = "needs a DHT to show its effect: DhtLimitTests runs the printed command",
        ["clock-wrong"] = "timedatectl needs a time server and sets the clock of the real machine",
        ["ports-closed"] = "ufw changes the real firewall, and the router must be set by hand",
        ["one-open-node"] = "no command: OutlivedOrganiserTests forwards a second node's ports",
        ["holders-unreachable"] = "no command: the router must be set by hand",
        ["old-version"] = "apt needs a repository with a newer release",
        ["old-daemon"] = "needs a daemon with a lower version number than the command-line program",
        ["too-many-open-files"] = "no fixing command: the owner must raise the limit where the daemon is started",
        ["not-enabled"] = "needs systemd: tests/packaging/service runs the printed command",
    };

    private static IEnumerable<string> Kinds =>
        typeof(DiagnosticKinds).GetFields(BindingFlags.Public | BindingFlags.Static)
            .Select(kind => ((DiagnosticKind)kind.GetValue(null)!).Name);

    private static IEnumerable<string> Pressed => ListTests<RemedyTheoryAttribute>().Select(test => test.Problem);

    [Fact]
    public void EveryKind_IsEitherExecutedOrListedWithAReason() => AssertEachKindOnce(
        [.. ListTests<RemedyFactAttribute>().Select(test => test.Problem).Union(Pressed), .. _notExecuted.Keys],
        "add a [RemedyTheory] or a [RemedyFact], or list here why none is possible");

    [Fact]
    public void EveryKind_IsEitherClearedByAButtonOrListedInTheManualAsNeedingAShell()
    {
        var rows = RepositoryFiles.Lines("docs/reference/health.md")
            .SkipWhile(line => line != "## Problems that need a shell").SkipWhile(line => !line.StartsWith('|'))
            .TakeWhile(line => line.StartsWith('|')).Skip(2)
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .Select(cells => (Problems: cells[1].Split(", "), Reason: cells[2])).ToList();

        Assert.All(rows, row => Assert.NotEmpty(row.Reason));
        AssertEachKindOnce(
            [.. Pressed.Distinct(), .. rows.SelectMany(row => row.Problems).Select(name => name.Trim('`'))],
            "add a [RemedyTheory], or say in docs/reference/health.md why it needs a shell");
    }

    private static void AssertEachKindOnce(List<string> covered, string advice)
    {
        covered.AddRange(_withoutFix.Keys);
        RepositoryFiles.AssertNone(advice, Kinds.Except(covered));
        Assert.Distinct(covered);
        Assert.Empty(covered.Except(Kinds));
    }

    private static IEnumerable<T> ListTests<T>() where T : Attribute => typeof(RemedyCoverageTests).Assembly.GetTypes()
        .Where(type => type.Namespace == typeof(RemedyCoverageTests).Namespace)
        .SelectMany(type => type.GetMethods()).SelectMany(method => method.GetCustomAttributes<T>());
}
