using System.Net;
using System.Net.Http.Headers;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>Node 0 has a model in a network that wants one copy. Node 1 reads it, and must store nothing.</summary>
public sealed class FetchWhileReadingTests
{
    private const string Model = "org/model", Weights = "0.bin", Config = "config.json";

    private static readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false });

    [Fact]
    public async Task NodeWithoutADonation_ServesAModel_AndFetchesOnlyWhatIsRead()
    {
        await using var swarm = await StartAsync(files: 1, mebibytes: 12);

        await AssertLoadsAsync(swarm, Config);
        Assert.InRange(CountBufferedBytes(swarm[1].State), 0, 64 << 10);
        await AssertLoadsAsync(swarm, Weights);

        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[1]));
    }

    [Fact]
    public async Task PausedNode_SaysHowToResume_AndThenServes()
    {
        await using var swarm = await StartAsync(files: 1, mebibytes: 2);
        await swarm[1].AskAsync("pause", "1h");

        using (var refusal = await _client.GetAsync(GetUrl(swarm[1], Weights)))
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
            Assert.Contains("weightswarm resume", await refusal.Content.ReadAsStringAsync());
        }

        await swarm[1].AskAsync("resume");
        await AssertLoadsAsync(swarm, Weights);
    }

    /// <summary>The second time, the pieces have left the buffer, and the engine must fetch them again.</summary>
    [Fact]
    public async Task ModelLargerThanTheStateDisk_LoadsTwice_AndPassesATestRestore()
    {
        using var disk = new TmpfsVolume(40 * ModelFolder.MiB);
        await using var swarm = await StartAsync(files: 4, mebibytes: 12, nodes: 1);
        await using var node = await JoinAsync(swarm, disk.At("state"));

        for (var round = 0; round < 2; round++)
            await Task.WhenAll(Enumerable.Range(0, 4).Select(file => AssertLoadsAsync(swarm, $"{file}.bin", node)));

        var drill = (await node.AskAsync("restore", "--drill")).GetProperty("drill");
        Assert.True(drill.GetProperty("ok").GetBoolean());
        Assert.InRange(drill.GetProperty("bytes").GetInt64(), 48 * ModelFolder.MiB, 49 * ModelFolder.MiB);
    }

    [Fact]
    public async Task DamagedPieceOfTheOwnersFile_IsTakenFromAnotherNode()
    {
        await using var swarm = await StartAsync(files: 1, mebibytes: 3, copies: 2);
        await swarm.DonateAsync(1, "100MB");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var path = swarm.At("model", Weights);
        var (original, modified) = (File.ReadAllBytes(path), File.GetLastWriteTimeUtc(path));
        using (var file = SharedFile.OpenWrite(path)) file.WriteByte((byte)(file.ReadByte() ^ 1));
        File.SetLastWriteTimeUtc(path, modified);

        await AssertLoadsAsync(swarm, Weights, swarm[0], original);
    }

    [Fact]
    public async Task Range_IsServedFromTheMiddleOfAFileThatAnotherNodeHas()
    {
        await using var swarm = await StartAsync(files: 1, mebibytes: 3);
        const int First = 1_000_001, Last = 2_500_000;

        await AssertLoadsAsync(
            swarm, Weights, expected: File.ReadAllBytes(swarm.At("model", Weights))[First..(Last + 1)],
            range: new RangeHeaderValue(First, Last));
    }

    private static async Task<Swarm> StartAsync(int files, int mebibytes, int nodes = 2, int copies = 1)
    {
        var swarm = await Swarm.StartAsync(nodes, copies);
        try
        {
            for (var file = 0; file < files; file++)
                ModelFolder.Write(swarm.At("model"), $"{file}.bin", mebibytes * ModelFolder.MiB, seed: file);
            await File.WriteAllTextAsync(swarm.At("model", Config), "{\"model_type\":\"tiny\"}\n");
            await swarm.AddAsync(0, swarm.At("model"), Model);
            await swarm.WaitForCopiesAsync(swarm[nodes - 1], Model, 1);
            return swarm;
        }
        catch
        {
            await swarm.DisposeAsync();
            throw;
        }
    }

    private static async Task<DaemonProcess> JoinAsync(Swarm swarm, string state)
    {
        var node = await DaemonProcess.StartAsync(state);
        await node.AskAsync("network", "join", await swarm.InviteAsync());
        await swarm.UntilAsync(async () => (await node.RunAsync("show", Model)).ExitCode == 0, "the entry");
        await swarm.WaitForCopiesAsync(node, Model, 1);
        return node;
    }

    /// <summary>Loads a file, by default from node 1. Retries on status 429, which a slow machine can cause.</summary>
    private static Task AssertLoadsAsync(
        Swarm swarm, string file, DaemonProcess? node = null, byte[]? expected = null,
        RangeHeaderValue? range = null) => swarm.UntilAsync(
        async () =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, GetUrl(node ?? swarm[1], file));
            request.Headers.Range = range;
            using var response = await _client.SendAsync(request);
            if (response.StatusCode == HttpStatusCode.TooManyRequests) return false;
            if (!response.IsSuccessStatusCode) Assert.Fail(await response.Content.ReadAsStringAsync());
            var body = await response.Content.ReadAsByteArrayAsync();
            Assert.True(body.SequenceEqual(expected ?? File.ReadAllBytes(swarm.At("model", file))), $"{file} differs");
            return true;
        },
        $"{file} to load");

    private static long CountBufferedBytes(string state) => Directory
        .EnumerateFiles(Path.Combine(state, "restore-buffers"), "*", SearchOption.AllDirectories)
        .Sum(path => new FileInfo(path).Length);

    private static string GetUrl(DaemonProcess node, string file) =>
        $"http://127.0.0.1:{node.HttpPort}/{Model}/resolve/main/{file}";
}
