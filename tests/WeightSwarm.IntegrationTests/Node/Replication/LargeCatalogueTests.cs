using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Torrent;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>The work of read-only commands, counted as the bytes that the daemon and the command allocate.</summary>
[Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
public sealed class LargeCatalogueTests(ITestOutputHelper output) : IDisposable
{
    private const int Small = 200, Large = 2_000;

    // Linear work grows tenfold, or somewhat more where a buffer doubles. Quadratic work grows a hundredfold.
    private const int MaxGrowth = 15;

    // A page is quick, so a few readings could all fall into one round of a background loop.
    private const int PageReadings = 50;

    private static readonly string[] _commands =
        ["status", "ls", "health", "doctor", "find acme", "show acme/m-7", "why acme/m-7", "health acme/m-7"];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Delete();

    [Fact]
    public async Task Commands_From200To2000HeldModels_GrowAtMostLinearly()
    {
        await using var node = await InProcessDaemon.StartAsync(Path.Combine(_folder.FullPath, "state"));
        await node.AskAsync("network", "create", "large", "--copies", "3");

        await SyntheticCatalogue.HoldModelsAsync(node, 0, Small);
        var small = await MeasureAsync(node);
        await SyntheticCatalogue.HoldModelsAsync(node, Small, Large);
        var large = await MeasureAsync(node);

        Assert.Equal(
            Large * SyntheticCatalogue.Slices, (await node.AskAsync("status")).GetProperty("slices_held").GetInt32());
        Assert.Equal(Large, (await node.AskAsync("find", "acme")).GetProperty("found").GetArrayLength());
        foreach (var command in _commands) output.WriteLine($"{command}: {small[command]}, then {large[command]}");
        Assert.All(_commands, command => Assert.InRange(large[command], 0, MaxGrowth * small[command]));
    }

    [Fact]
    public async Task PageOfOneModel_From200To2000HeldModels_DoesNotGrow()
    {
        await using var node = await InProcessDaemon.StartAsync(Path.Combine(_folder.FullPath, "state"));
        await node.AskAsync("network", "create", "large", "--copies", "3");
        await SyntheticCatalogue.HoldModelsAsync(node, 0, Small);
        var port = (await node.AskAsync("status")).GetProperty("ports").GetProperty("http");
        var id = (await node.AskAsync("show", "acme/m-7")).GetProperty("model").GetProperty("info_hash_v2");
        var page = new Uri($"http://127.0.0.1:{port}/models/{id}");
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        var small = await MeasureAsync(ReadPageAsync, PageReadings);
        await SyntheticCatalogue.HoldModelsAsync(node, Small, Large);
        var large = await MeasureAsync(ReadPageAsync, PageReadings);

        output.WriteLine($"{small}, then {large}");
        Assert.InRange(large, 0, small * 3 / 2);

        async Task ReadPageAsync() =>
            Assert.Contains("acme/m-7", await client.GetStringAsync(page), StringComparison.Ordinal);
    }

    private static async Task<Dictionary<string, long>> MeasureAsync(InProcessDaemon node)
    {
        Dictionary<string, long> bytes = [];
        foreach (var command in _commands)
            bytes[command] = await MeasureAsync(async () =>
            {
                var result = await node.RunAsync(command.Split(' '));
                Assert.False(result.Json.TryGetProperty("error", out _), result.ToString());
            });
        return bytes;
    }

    /// <summary>Takes the lowest of several readings, because caches and background loops only add to one.</summary>
    private static async Task<long> MeasureAsync(Func<Task> action, int readings = 3)
    {
        var bytes = long.MaxValue;
        for (var reading = 0; reading < readings; reading++)
        {
            var before = GC.GetTotalAllocatedBytes(precise: true);
            await action();
            bytes = Math.Min(bytes, GC.GetTotalAllocatedBytes(precise: true) - before);
        }
        return bytes;
    }
}
