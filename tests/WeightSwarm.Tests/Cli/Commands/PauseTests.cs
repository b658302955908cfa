using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public class PauseTests
{
    private static readonly PauseReasonInfo _owner = new()
    {
        Name = "owner",
        Text = "until 18:30",
        Remedy = "`weightswarm resume` goes on at once",
        UntilMs = 1_714_979_289_010,
    };

    [Fact]
    public async Task Pause_PrintsEndTimeAndUnavailableModels()
    {
        var run = await FakeDaemon.Run(
            new PauseReply { Reasons = { _owner }, ModelsOnlyHere = 2 }, "pause", "90min");
        Assert.Equal("""
            Paused until 18:30: `weightswarm resume` goes on at once.
            Uploads, downloads and checks are suspended. Stored copies are kept, and count as if this node were off.
            This node has the only complete online copy of 2 models; others cannot download them until it resumes.

            """, run.Out);
    }

    [Fact]
    public async Task Resume_AsJson_ListsRemainingPauseReasons()
    {
        var run = await FakeDaemon.Run(new PauseReply { Reasons = { _owner } }, "resume", "--json");
        Assert.Equal("""
            {
              "schema": "weightswarm.resume/1",
              "paused": [
                {
                  "reason": "owner",
                  "text": "until 18:30",
                  "remedy": "`weightswarm resume` goes on at once",
                  "until": "2024-05-06T07:08:09.010Z"
                }
              ],
              "models_only_here": 0
            }

            """, run.Out);
    }
}
