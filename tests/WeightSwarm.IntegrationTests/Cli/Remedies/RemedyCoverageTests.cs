using System.Reflection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Checks that the remedy of every kind of problem is executed, unless there is a stated reason.</summary>
public sealed class RemedyCoverageTests
{
    private static readonly Dictionary<string, string> _notExecuted = new()
    {
        ["key-shared"] = "no command: the owner must choose which of the two machines to stop",
        ["private-leaks"] = "no command: other people must upgrade",
        ["checking"] = "no command: it ends by itself",
        ["machine-busy"] = "no command: it ends by itself",
        ["task-failing"] = "no command: the node retries, and the fix depends on the error",
        ["daemon-starting"] = "no command: it ends by itself",
        ["many-nodes-gone"] = "no command: it ends by itself",
        ["origin-unusable"] = "no command: other sources are used",
        ["origin-changed"] = "no fixing command: `health` only explains, and the network makes extra copies",
        ["audits-failed"] = "no fixing command: `why` only explains, and other nodes replace the copies",
        ["members-wait"] = "no fixing command: `network members` only lists, and a curator decides whom to approve",
        ["key-waiting"] = "no fixing command: it ends by itself once another node is online",
        ["founder-absent"] = "needs a shifted clock: FounderSuccessionTests runs the printed command",
        ["models-withdrawn"] = "the command is for another node: UndoWithdrawalTests runs it there",
        ["not-findable"] = "needs a DHT to show its effect: FindableConsentTests runs the printed command",
        ["clock-wrong"] = "timedatectl needs a time server and sets the clock of the real machine",
        ["ports-closed"] = "ufw changes the real firewall, and the router must be set by hand",
        ["holders-unreachable"] = "no command: the router must be set by hand",
        ["old-version"] = "apt needs a repository with a newer release",
        ["old-daemon"] = "needs a daemon with a lower version number than the command-line program",
        ["too-many-open-files"] = "no fixing command: the owner must raise the limit where the daemon is started",
        ["not-enabled"] = "needs systemd: tests/packaging/service runs the printed command",
    };

    [Fact]
    public void EveryKind_IsEitherExecutedOrListedWithAReason()
    {
        var kinds = typeof(DiagnosticKinds).GetFields(BindingFlags.Public | BindingFlags.Static)
            .Select(field => ((DiagnosticKind)field.GetValue(null)!).Name).ToList();
        var executed = typeof(RemedyCoverageTests).Assembly.GetTypes()
            .Where(type => type.Namespace == typeof(RemedyCoverageTests).Namespace)
            .SelectMany(type => type.GetMethods())
            .SelectMany(method => method.GetCustomAttributes<RemedyFactAttribute>()).Select(fact => fact.Problem)
            .ToList();

        var uncovered = kinds.Except(executed).Except(_notExecuted.Keys).ToList();
        Assert.True(
            uncovered.Count == 0,
            $"add a [RemedyFact] for {string.Join(", ", uncovered)}, or list here why none is possible");
        Assert.Empty(executed.Intersect(_notExecuted.Keys));
        Assert.Empty(executed.Concat(_notExecuted.Keys).Except(kinds));
    }
}
