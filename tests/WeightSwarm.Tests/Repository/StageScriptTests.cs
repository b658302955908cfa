using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>The jobs and the table of tests/lib/stages.sh. A lost exit code would make a red run green.</summary>
public class StageScriptTests
{
    private const string Start = ". deploy/common.sh; . tests/lib/stages.sh; start_stages";

    [Fact]
    public void FailedJob_ReturnsItsCodeAndOutput() => Assert.Equal(
        "broken\n",
        ScriptResult.Run($"{Start}; start_job A when_idle measure A sh -c 'echo broken; exit 7'; finish_job A")
            .AssertExitCode(7));

    // The stage runs only before a release, so a reworded button would stay unnoticed until then.
    [Fact]
    public void NasStage_PressesOnlyLabelsThatTheDashboardHas()
    {
        var code = string.Concat(RepositoryFiles.Below("src/WeightSwarm.Web", ".cs").Select(RepositoryFiles.Text));
        // A card's title cannot be pressed.
        var pages = Regex.Replace(code, @"Html\.Card\(""[^""]*"", ""[^""]*""", "");
        var presses = Regex.Matches(RepositoryFiles.Text("tests/packaging/nas_browser.py"), @"\.press\(""(.*)""\)");

        Assert.NotEmpty(presses);
        RepositoryFiles.AssertNone(
            "tests/packaging/nas_browser.py presses a label that the dashboard lacks",
            presses.Select(press => press.Groups[1].Value)
                .Where(label => !Regex.IsMatch(pages, $"[\">]{Regex.Escape(label)}[\"<]")));
    }

    [Fact]
    public void StagesOfACalledScript_AppearInTheCallersTable()
    {
        var output = ScriptResult.Run(
            $"{Start}; measure Outer true; bash -c \"$1\"; print_stage_times",
            $"{Start}; measure Inner true; print_stage_times").AssertExitCode(0);

        Assert.Matches(@"^\n== Time\nstage +start +wall +CPU\nOuter[ \d:]+\nInner[ \d:]+\nTotal[ \d:]+\n$", output);
    }
}
