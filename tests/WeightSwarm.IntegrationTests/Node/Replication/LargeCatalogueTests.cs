using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Torrent;
using Xunit.Abstractions;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>The work of read-only commands, counted as the bytes that the daemon and the command allocate.</summary>
[Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
public sealed class LargeCatalogueTests(ITestOutputHelper output) : IDisposable
{
    private const int Small = 200, Large = 2_000;

    // Linear work grows tenfold, or somewhat more where a buffer doubles. Quadratic work grows a hundredfold.
    private const int MaxGrowth = 15;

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

    /// <summary>Takes the lowest of several readings, because caches and background loops only add to one.</summary>
    private static async Task<Dictionary<string, long>> MeasureAsync(InProcessDaemon node)
    {
        var bytes = _commands.ToDictionary(command => command, _ => long.MaxValue);
        foreach (var command in Enumerable.Repeat(_commands, 3).SelectMany(round => round))
        {
            var before = GC.GetTotalAllocatedBytes(precise: true);
            var result = await node.RunAsync(command.Split(' '));
            bytes[command] = Math.Min(bytes[command], GC.GetTotalAllocatedBytes(precise: true) - before);
            Assert.False(result.Json.TryGetProperty("error", out _), result.ToString());
        }
        return bytes;
    }
}
