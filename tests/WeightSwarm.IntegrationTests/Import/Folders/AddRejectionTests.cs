using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>
/// Input that `add` rejects. Each case has an exit code and a message, and leaves existing models untouched.
/// </summary>
public sealed class AddRejectionTests(AddRejectionTests.Fixture fixture) : IClassFixture<AddRejectionTests.Fixture>
{
    private const string Good = "org/good";

    private readonly Swarm _swarm = fixture.Swarm;

    /// <summary>A founder with one model in place, and a node that is not a curator.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        internal Swarm Swarm { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Swarm = await Swarm.StartAsync(nodes: 2);
            await Swarm.AddAsync(0, ModelFolder.Create(Swarm.At("good"), seed: 1, shards: 2, ModelFolder.MiB), Good);
        }

        public async ValueTask DisposeAsync() => await Swarm.DisposeAsync();
    }

    [Fact]
    public Task Add_MissingPath_IsNotFound() =>
        AssertRejectedAsync(_swarm.At("nowhere"), 3, "no-such-path", _swarm.At("nowhere"));

    [Fact]
    public Task Add_EmptyFolder_IsRejected()
    {
        var folder = Directory.CreateDirectory(_swarm.At("empty")).FullName;
        return AssertRejectedAsync(folder, 2, "empty", folder);
    }

    [Fact]
    public Task Add_OnlyEmptyFiles_IsRejected()
    {
        var folder = _swarm.At("hollow");
        ModelFolder.Write(folder, "a", 0, seed: 1);
        ModelFolder.Write(folder, "b/c", 0, seed: 1);
        return AssertRejectedAsync(folder, 2, "empty", folder, "every file");
    }

    [Theory]
    [InlineData("back\\slash")]
    [InlineData("new\nline")]
    [InlineData(".pad/1")]
    public Task Add_FileNameInvalidInTorrents_IsRejected(string name)
    {
        var folder = _swarm.At($"names{name.Length}{name[0]}");
        ModelFolder.Write(folder, "fine.bin", 1000, seed: 1);
        ModelFolder.Write(folder, name, 1000, seed: 2);
        return AssertRejectedAsync(folder, 2, "unsuitable", "rename");
    }

    [Fact]
    public Task Add_FileNameTooLong_IsRejected()
    {
        var folder = _swarm.At("long");
        ModelFolder.Write(folder, new string('x', 241), 1000, seed: 1);
        return AssertRejectedAsync(folder, 2, "unsuitable", "241 bytes", "240", "rename");
    }

    [Fact]
    public Task Add_NamesThatDifferOnlyInCase_IsRejected()
    {
        var folder = _swarm.At("case");
        ModelFolder.Write(folder, "Weights.bin", 1000, seed: 1);
        ModelFolder.Write(folder, "weights.bin", 1000, seed: 2);
        return AssertRejectedAsync(folder, 2, "unsuitable", "eights.bin", "rename");
    }

    [Fact]
    public Task Add_BrokenSymbolicLink_IsRejected()
    {
        var folder = _swarm.At("links");
        ModelFolder.Write(folder, "fine.bin", 1000, seed: 1);
        File.CreateSymbolicLink(Path.Combine(folder, "gone.bin"), "nowhere");
        return AssertRejectedAsync(folder, 2, "unsuitable", "gone.bin", "symbolic link");
    }

    [Theory]
    [InlineData("../evil")]
    [InlineData("org/..")]
    [InlineData("noslash")]
    [InlineData("a/b/c")]
    [InlineData("/abs/x")]
    public async Task Add_InvalidModelName_IsRejected(string name)
    {
        var result = await _swarm[0].RunAsync("add", _swarm.At("good"), "--name", name, "--licence", "MIT");
        result.Failed(2, "bad-name", name);
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Add_UnknownLicence_IsRejected()
    {
        var folder = ModelFolder.Create(_swarm.At("licence"), seed: 2, shards: 1, 5000);
        var result = await _swarm[0].RunAsync("add", folder, "--name", "org/licence", "--licence", "MTI");
        result.Failed(2, "unknown-licence", "MTI", "LicenseRef-");
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Add_WhileAFileChanges_IsRejected()
    {
        var folder = _swarm.At("busy");
        var file = ModelFolder.Write(folder, "growing.bin", 48 * ModelFolder.MiB, seed: 3);
        using var stop = new CancellationTokenSource();
        // Opened here, because the task may start late.
        await using var stream = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        var writing = Task.Run(() =>
        {
            for (byte n = 0; !stop.IsCancellationRequested; n++)
            {
                stream.Position = 0;
                stream.WriteByte(n);
                stream.Flush(flushToDisk: false);
            }
        });
        await AssertRejectedAsync(folder, 6, "changed", file);
        await stop.CancelAsync();
        await writing;
    }

    [Fact]
    public async Task Add_OnNonCurator_ProposesAtMostSixteenModels()
    {
        for (var n = 0; n < 16; n++)
        {
            var proposed = ModelFolder.Create(_swarm.At($"foreign{n}"), seed: 40 + n, shards: 1, 5000);
            Assert.True((await _swarm.AddAsync(1, proposed, $"org/foreign-{n}")).GetProperty("proposed").GetBoolean());
        }
        var folder = ModelFolder.Create(_swarm.At("foreign"), seed: 4, shards: 1, 5000);
        var result = await _swarm[1].RunAsync("add", folder, "--name", "org/foreign", "--licence", "MIT");
        result.Failed(5, "too-many-proposals", "16", "weightswarm proposals");
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Add_SameContent_ReturnsTheExistingEntry()
    {
        var again = await _swarm.AddAsync(0, _swarm.At("good"), Good);
        Assert.True(again.GetProperty("existing").GetBoolean());
        var copy = _swarm.At("copy of good");
        ModelFolder.Create(copy, seed: 1, shards: 2, ModelFolder.MiB);
        var elsewhere = await _swarm.AddAsync(0, copy, "other/name");
        Assert.True(elsewhere.GetProperty("existing").GetBoolean());
        foreach (var reply in new[] { again, elsewhere })
            Assert.Equal(Good, reply.GetProperty("model").GetProperty("name").GetString());
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Add_UnreadableFile_IsRejected()
    {
        // Root can read everything. Without these two capabilities, file modes apply to it too.
        await using var daemon = await DaemonProcess.StartAsync(_swarm.At("bound"), new DaemonStart
        {
            Wrapper = Privileges.BypassesFileModes
                ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"]
                : [],
        });
        await daemon.AskAsync("network", "create", "bound", "--pace", "drill");
        var folder = ModelFolder.Create(_swarm.At("locked"), seed: 5, shards: 2, 5000);
        var file = Directory.GetFiles(folder, "*.bin")[0];
        File.SetUnixFileMode(file, UnixFileMode.None);
        (await daemon.RunAsync("add", folder, "--name", "org/locked", "--licence", "MIT"))
            .Failed(1, "unreadable", file);
        File.SetUnixFileMode(file, UnixFileMode.UserRead);
        File.SetUnixFileMode(folder, UnixFileMode.None);
        (await daemon.RunAsync("add", folder, "--name", "org/locked", "--licence", "MIT"))
            .Failed(1, "unreadable", folder);
        File.SetUnixFileMode(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private async Task AssertRejectedAsync(string path, int exitCode, string code, params string[] fragments)
    {
        var result = await _swarm[0].RunAsync("add", path, "--name", "org/refused", "--licence", "MIT");
        result.Failed(exitCode, code, fragments);
        await AssertUnchangedAsync();
    }

    private async Task AssertUnchangedAsync()
    {
        var models = (await _swarm[0].AskAsync("ls")).GetProperty("models");
        Assert.Equal(1, models.GetArrayLength());
        Assert.Equal(Good, models[0].GetProperty("name").GetString());
        Assert.Equal(models[0].GetProperty("slices").GetInt32(), await Swarm.CountSlicesAsync(_swarm[0]));
    }
}
