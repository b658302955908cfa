using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Import.Anywhere.VanishedModelTests;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>False, partial, slow and huge answers neither end a search nor get restored.</summary>
public sealed class LyingHolderTests
{
    private const string FalseShard = "model-00002-of-00002.bin";
    private const int Honest = 1, Forger = 2, Accomplice = 3, Partial = 4, Stranger = 5, Rescuer = 6;

    [NamespaceFact]
    public async Task Commit_AmongLiars_ComesFromTheHonestHolderOrNotAtAll()
    {
        Prerequisites.RequirePatchedEngine();
        await using var nodes = new LoneNodes();
        await nodes.StartAsync();
        var work = nodes.Work;
        var commit = CreateCommit(work.At("real"), seed: 1);
        var (key, pinned) = (LoneNodes.GetKey(commit.Name), $"{commit.Name}@{commit.Commit}");
        var (honest, partial) = (await nodes.AddNodeAsync(Honest), await nodes.AddNodeAsync(Partial));
        var original = await nodes.AddFromHubAsync(honest, commit);
        await partial.AskAsync("add", commit.Name, "--hub", LoneNodes.HubUrl, "--exclude", "notes/");
        var rescuer = await nodes.AddNodeAsync(Rescuer);
        await nodes.Internet.AddHomeAsync(Stranger);
        await nodes.Internet.AddServerAsync(Accomplice);
        var folder = CreateCommit(work.At("false", "real"), seed: 1).Folder;
        ModelFolder.Write(folder, FalseShard, 1_500_000, seed: 99);
        var (forged, contents) = await ForgedCopy.SeedAsync(await nodes.AddNodeAsync(Forger), folder, commit, honest);
        // Two subnets vouch for the false torrent, so it is tried first.
        LyingHolder[] liars =
        [
            await nodes.AddLiarAsync(Forger, 7001, key, socket => new(socket, forged, contents)),
            await nodes.AddLiarAsync(Accomplice, 7001, key, socket => new(socket, forged, contents)),
            await nodes.AddLiarAsync(Forger, 7002, key, socket => new(socket, forged, []) { Send = FloodAsync }),
            await nodes.AddLiarAsync(Forger, 7003, key, socket => new(socket, forged, []) { Send = HangAsync }),
        ];
        await nodes.AnnounceAsync(key, Enumerable.Range(1, 60).Select(subnet => $"47.{subnet}.1.1:6890"));
        await nodes.AnnounceAsync(key, ["10.1.1.1:6890"]);
        await nodes.AnnounceAsync(Convert.ToHexStringLower(forged.InfoHashV1.AsSpan()), ["10.2.1.1:6891"]);
        // A daemon's own engine serves its LAN too, so its DHT traffic and its torrents' peers are not counted.
        await nodes.Internet.RunAsync(NatInternet.Backbone, $$"""
            nft 'table ip lan { chain sent { counter; }; chain in {
              type filter hook prerouting priority 0
              ip saddr != {{NatInternet.GetPublicAddress(Forger)}} ip daddr 10.0.0.0/8 th dport 6890-6891 goto sent
              ip saddr {{NatInternet.GetPublicAddress(Stranger)}} ip daddr 10.0.0.0/8 goto sent
            }; }'
            """);
        foreach (var site in new[] { Honest, Partial }) await nodes.WaitForAnnounceAsync(site, key);

        var results = await Task.WhenAll(
            nodes.RunAsync(Stranger, "restore", pinned, work.At("got"), "--anywhere"),
            LoneNodes.RescueAsync(rescuer, pinned));

        AssertRestored(results[0], commit, work.At("got"));
        var added = results[1].Succeeded().Json.GetProperty("model");
        Assert.Equal(GetText(original, "info_hash_v2"), GetText(added, "info_hash_v2"));
        Assert.Single((await rescuer.AskAsync("jobs")).GetProperty("jobs").EnumerateArray());
        Assert.All(liars, liar => Assert.NotEmpty(liar.Requested));
        Assert.Contains(forged.MetainfoHash, liars.SelectMany(liar => liar.Requested));

        await honest.KillAsync();
        await rescuer.KillAsync();
        results = await Task.WhenAll(
            nodes.RunAsync(Stranger, "restore", pinned, work.At("mixed"), "--anywhere"),
            nodes.RunAsync(Stranger, "restore", pinned, work.At("part"), "--anywhere", "--files=*.bin"));

        // The forger's true files complete the partial copy.
        AssertRestored(results[0], commit, work.At("mixed"));
        results[1].Succeeded();
        Assert.Equal(
            ModelFolder.Fingerprint(commit.Folder).Where(file => file.Contains(".bin")),
            ModelFolder.Fingerprint(work.At("part")));

        await partial.KillAsync();
        var onlyFalse = await nodes.RunAsync(
            Stranger, "restore", pinned, work.At("none"), "--anywhere", $"--files={FalseShard}", "--timeout=30s");

        Assert.Equal("verification-failed", onlyFalse.ErrorCode);
        Assert.False(Directory.Exists(work.At("none")));
        Assert.Contains("packets 0 ", await nodes.Internet.RunAsync(NatInternet.Backbone, "nft list table ip lan"));
    }

    private static async Task FloodAsync(IServerStreamWriter<V1.FinderChunk> reply, CancellationToken closed)
    {
        var chunk = new V1.FinderChunk { Data = ByteString.CopyFrom(new byte[FinderProtocol.ChunkBytes]) };
        while (true) await reply.WriteAsync(chunk, closed);
    }

    private static Task HangAsync(IServerStreamWriter<V1.FinderChunk> reply, CancellationToken closed) =>
        new TaskCompletionSource().Task.WaitAsync(closed);
}
