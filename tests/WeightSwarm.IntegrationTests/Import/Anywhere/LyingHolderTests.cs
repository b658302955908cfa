using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Import.Anywhere.VanishedModelTests;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>False, partial, slow and huge answers neither end a search nor get restored.</summary>
public sealed class LyingHolderTests
{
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
        var (forged, contents) = await ForgeAsync(nodes, commit, honest);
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
        Assert.Equal(2, liars.Sum(liar => liar.Requested.Count(hash => hash == forged.MetainfoHash)));

        await honest.KillAsync();
        await rescuer.KillAsync();
        results = await Task.WhenAll(
            nodes.RunAsync(Stranger, "restore", pinned, work.At("none"), "--anywhere"),
            nodes.RunAsync(Stranger, "restore", pinned, work.At("part"), "--anywhere", "--files=*.bin"));

        Assert.Equal("verification-failed", results[0].ErrorCode);
        Assert.Empty(Directory.GetFileSystemEntries(work.At("none")));
        Assert.Contains("only part of the commit", results[1].Succeeded().Output);
        Assert.Equal(
            ModelFolder.Fingerprint(commit.Folder).Where(file => file.Contains(".bin")),
            ModelFolder.Fingerprint(work.At("part")));
        Assert.Contains("packets 0 ", await nodes.Internet.RunAsync(NatInternet.Backbone, "nft list table ip lan"));
    }

    /// <summary>Seeds other weights, and describes them with the real commit's proof and SHA-256 values.</summary>
    private static async Task<(CatalogueEntry, byte[][])> ForgeAsync(
        LoneNodes nodes, HubRepository commit, DaemonProcess honest)
    {
        var folder = CreateCommit(nodes.Work.At("false", "real"), seed: 1).Folder;
        ModelFolder.Write(folder, "model-00002-of-00002.bin", 1_500_000, seed: 99);
        var forger = await nodes.AddNodeAsync(Forger);
        await forger.AskAsync("add", folder, "--name", commit.Name, "--revision", commit.Commit, "--licence", "MIT");
        var scan = ModelFolderScanner.Run(folder, ModelFileFilter.Default, CancellationToken.None);
        var model = await new ModelHasher().HashAsync(scan, commit.Commit);
        var policy = new ReplicationPolicy(1, TimingProfile.Real, default, 1 << 30);
        var entry = model.CreateEntry(commit.Name, commit.Commit, "MIT", policy);
        var manifest = Manifest.FromFiles(
            model.Manifest.Files.Select(file => file with { Sha256 = Hash256.Compute(commit.Read(file.Path)) }));
        var proof = ReadContents(honest)
            .Single(bytes => CommitProofProvider.Check(bytes, commit.Commit, manifest).Proof is not null);
        return (
            entry with { ManifestHash = manifest.Hash, ProofHash = Hash256.Compute(proof) },
            [manifest.ToBytes().ToArray(), proof, .. ReadContents(forger)]);
    }

    private static IEnumerable<byte[]> ReadContents(DaemonProcess node) => Directory
        .GetFiles(Path.Combine(node.State, "content"), "*", SearchOption.AllDirectories)
        .Where(path => Hash256.TryParseHex(Path.GetFileName(path), out _)).Select(File.ReadAllBytes);

    private static async Task FloodAsync(IServerStreamWriter<V1.FinderChunk> reply, CancellationToken closed)
    {
        var chunk = new V1.FinderChunk { Data = ByteString.CopyFrom(new byte[FinderProtocol.ChunkBytes]) };
        while (true) await reply.WriteAsync(chunk, closed);
    }

    private static Task HangAsync(IServerStreamWriter<V1.FinderChunk> reply, CancellationToken closed) =>
        new TaskCompletionSource().Task.WaitAsync(closed);
}
