using WeightSwarm.Cli;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>A repository with a history on a test hub, and a network whose founder adds its commits.</summary>
internal sealed class LabUnderTest(Swarm swarm, HubUnderTest hub) : IAsyncDisposable
{
    public const string Model = "lab/m", Weights = "model.bin", Template = "chat_template.jinja";

    private readonly List<HubRepository> _commits = [];

    public Swarm Swarm => swarm;

    public HubUnderTest Hub => hub;

    public IReadOnlyList<HubRepository> Commits => _commits;

    public static async Task<LabUnderTest> StartAsync(int nodes = 1, DaemonStart? start = null)
    {
        var swarm = await Swarm.StartAsync(nodes, copies: nodes, start: start);
        for (var node = 0; node < nodes; node++) await swarm.DonateAsync(node, "50MB");
        return new(swarm, await HubUnderTest.StartAsync());
    }

    /// <summary>Commits new contents for files of the given sizes. A negative size deletes the file.</summary>
    public HubRepository Push(params (string Path, int Bytes)[] changes)
    {
        var folder = swarm.At($"commit{_commits.Count}");
        if (_commits is [.., var last])
            foreach (var path in last.Paths.Except(changes.Select(change => change.Path)))
                ToolStores.Write(Path.Combine(folder, path), last.Read(path));
        foreach (var (index, (path, bytes)) in changes.Where(change => change.Bytes >= 0).Index())
            ModelFolder.Write(folder, path, bytes, seed: 100 * _commits.Count + index);
        _commits.Add(new HubRepository(Model, folder) { Id = "first" });
        hub.Add(_commits[^1]);
        return _commits[^1];
    }

    /// <summary>Commits changes as <see cref="Push"/> does, and adds the commit on the founder's node.</summary>
    public async Task<HubRepository> ReleaseAsync(params (string Path, int Bytes)[] changes)
    {
        var commit = Push(changes);
        (await AddAsync()).Succeeded();
        return commit;
    }

    public Task<RunResult> AddAsync(string name = Model, int node = 0, params string[] options) =>
        swarm[node].RunAsync(["add", name, "--hub", hub.Url, .. options]);

    /// <summary>Copies the founder's state and disk, and returns the action that puts that image back.</summary>
    public async Task<Func<Task>> TakeImageOfFounderAsync()
    {
        string[] folders = [swarm[0].State, swarm.GetDonation(0)];
        await swarm[0].StopAsync();
        foreach (var folder in folders) (await RunResult.RunAsync("cp", ["-a", folder, $"{folder}.image"])).Succeeded();
        await swarm[0].RestartAsync();
        await swarm.JoinAsync(swarm.Nodes.Skip(1));
        return async () =>
        {
            await swarm[0].StopAsync();
            foreach (var folder in folders)
            {
                Directory.Delete(folder, recursive: true);
                Directory.Move($"{folder}.image", folder);
            }
            await swarm[0].RestartAsync();
        };
    }

    /// <summary>Waits until the name leads to a commit on a node.</summary>
    public Task WaitForMainAsync(DaemonProcess node, HubRepository commit) => swarm.UntilAsync(
        async () => await node.RunAsync("show", Model) is { ExitCode: 0 } shown
            && shown.Json.GetProperty("model").GetProperty("revision").GetString() == commit.Commit,
        $"main to be {commit.Commit}");

    /// <summary>Restores every commit with its proof, and the last one by its name alone.</summary>
    public async Task AssertRestoresAllAsync(DaemonProcess node, params string[] options)
    {
        foreach (var commit in _commits)
        {
            using var target = new WorkFolder();
            var name = commit == _commits[^1] ? Model : $"{Model}@{commit.Commit}";
            var restored = await node.AskAsync(["restore", name, target.At("model"), .. options]);
            ModelFolder.AssertSame(commit.Folder, target.At("model"));
            Assert.Equal(commit.Commit, restored.GetProperty("proof").GetProperty("commit").GetString());
        }
    }

    public async ValueTask DisposeAsync()
    {
        await hub.DisposeAsync();
        await swarm.DisposeAsync();
    }
}
