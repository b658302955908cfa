using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>The unpacked fixture <see cref="ReleasedState.Version06"/>, with its commits.</summary>
/// <remarks>It names the ports of mock hubs, so its daemon needs a network namespace of its own.</remarks>
internal sealed class Version06State : IDisposable
{
    public const string Chosen = "lab/chosen", Proposed = "lab/proposed";

    private readonly WorkFolder _work = new();

    public Version06State() => State = ReleasedState.UnpackInto(_work.Path, ReleasedState.Version06);

    public string State { get; }

    /// <summary>Every commit of the two models as NAME@COMMIT, oldest first.</summary>
    public List<string> Commits => [.. ListCommits(Chosen), .. ListCommits(Proposed)];

    /// <summary>The commit with the deleted files, and the one from the member's hub.</summary>
    public List<string> Unreviewed => [ListCommits(Chosen)[0], ListCommits(Proposed)[0]];

    public string At(string path) => _work.At(path);

    public List<string> ListCommits(string model) =>
    [
        .. Directory.GetDirectories(At(model)).Order(StringComparer.Ordinal)
            .Select(folder => $"{model}@{Path.GetFileName(folder).Split('-')[1]}"),
    ];

    /// <summary>Restores each commit, and compares its files and the commit of its proof.</summary>
    public async Task AssertRestoresAsync(IEnumerable<string> commits, params string[] options)
    {
        foreach (var name in commits)
        {
            using var target = new WorkFolder();
            var (model, commit) = (name.Split('@')[0], name.Split('@')[1]);
            string[] restore = ["--state", State, "--json", "restore", name, target.At("model"), .. options];
            var restored = (await RunResult.RunAsync(ProgramUnderTest.Path, restore)).Succeeded().Json;
            ModelFolder.AssertSame(Directory.GetDirectories(At(model), $"*-{commit}").Single(), target.At("model"));
            Assert.Equal(commit, restored.GetProperty("proof").GetProperty("commit").GetString());
        }
    }

    public static Task WaitUntilHeldAsync(DaemonProcess node) => Eventually.True(
        async () => (await node.AskAsync("ls")).GetProperty("models").EnumerateArray().Count(IsDonatedAndHeld) == 2,
        TimeSpan.FromSeconds(90), () => $"not every model is held\n{node.LogTail}");

    public void Dispose() => _work.Dispose();

    private static bool IsDonatedAndHeld(JsonElement model) =>
        model.GetProperty("name").GetString() is Chosen or Proposed && NodeActions.IsComplete(model);
}
