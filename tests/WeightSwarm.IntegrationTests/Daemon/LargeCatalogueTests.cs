using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.IntegrationTests.Daemon.Faults;
using WeightSwarm.IntegrationTests.Daemon.Support;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Torrent;
using Xunit.Abstractions;

namespace WeightSwarm.IntegrationTests.Daemon;

/// <summary>The work of read-only commands, counted as the bytes that the daemon and the command allocate.</summary>
[Collection(Alone.Name)]
public sealed class LargeCatalogueTests(ITestOutputHelper output) : IDisposable
{
    private const int Small = 200, Large = 2_000, Slices = 3;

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

        await HoldModelsAsync(node, 0, Small);
        var small = await MeasureAsync(node);
        await HoldModelsAsync(node, Small, Large);
        var large = await MeasureAsync(node);

        Assert.Equal(Large * Slices, (await node.AskAsync("status")).GetProperty("slices_held").GetInt32());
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

    /// <summary>Catalogues models and tells the core that it holds them. They have no files.</summary>
    private static async Task HoldModelsAsync(InProcessDaemon node, int first, int end)
    {
        var inbox = await node.GetInboxAsync();
        var network = await inbox.QueryNetworkAsync(core => core.Network, CancellationToken.None);
        using var founder = NodeKey.Load(Directory.EnumerateFiles(node.State, "founder-*.key").Single());
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        for (var number = first; number < end; number++)
        {
            var entry = CreateEntry(number);
            inbox.Post(new CoreInput.Publish(RecordEnvelopeCodec.Write(
                founder, network, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry), 1, nowMs,
                GossipRecordSet.CatalogueTtlMs)));
            inbox.Post(new CoreInput.SlicesHeld(entry.ModelId, SliceSet.All(Slices), InPlace: false));
        }
        await inbox.QueryAsync(_ => true, CancellationToken.None);
    }

    private static Entry CreateEntry(int number)
    {
        var id = Hash256.Compute(BitConverter.GetBytes(number));
        return new Entry
        {
            ModelId = id,
            Model = $"acme/m-{number}",
            Revision = "r1",
            InfoHashV1 = [.. id.ToArray()[..20]],
            ManifestHash = id,
            MetainfoHash = id,
            MetainfoBytes = 1000,
            PieceLength = 1 << 20,
            Pieces = Slices,
            PiecesPerSlice = 1,
            Bytes = Slices << 20,
            Files = 1,
            Licence = "MIT",
            SliceLeaves = [.. Enumerable.Repeat(64, Slices)],
        };
    }
}
