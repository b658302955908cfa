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

    [Fact]
    public void StagesOfACalledScript_AppearInTheCallersTable()
    {
        var output = ScriptResult.Run(
            $"{Start}; measure Outer true; bash -c \"$1\"; print_stage_times",
            $"{Start}; measure Inner true; print_stage_times").AssertExitCode(0);

        Assert.Matches(@"^\n== Time\nstage +start +wall +CPU\nOuter[ \d:]+\nInner[ \d:]+\nTotal[ \d:]+\n$", output);
    }
}
