using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>Fills a founder's catalogue with thousands of models, named acme/m-NUMBER.</summary>
internal static class SyntheticCatalogue
{
    public const int Slices = 3;

    /// <summary>Catalogues models and tells the core that it holds them. They have no files.</summary>
    public static async Task HoldModelsAsync(InProcessDaemon node, int first, int end, bool withMetadata = false)
    {
        var store = withMetadata ? new ContentAddressedStore(node.State) : null;
        var swarm = await node.GetInboxAsync();
        var network = await swarm.QueryNetworkAsync(core => core.Network, CancellationToken.None);
        using var founder = NodeKey.Load(Directory.EnumerateFiles(node.State, "founder-*.key").Single());
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        for (var number = first; number < end; number++)
        {
            var entry = store is null ? CreateEntry(number) : AddMetadata(CreateEntry(number), store);
            swarm.Post(new CoreInput.RecordPublishRequested(RecordEnvelopeCodec.Write(
                founder, network, RecordKind.Entry, entry.ModelId.ToArray(), RecordBodyCodec.MapEntry(entry), 1, nowMs,
                GossipRecordSet.CatalogueTtlMs)));
            swarm.Post(new CoreInput.HeldSlicesReported(entry.ModelId, SliceSet.All(Slices), InPlace: false));
        }
        await swarm.QueryAsync(_ => true, CancellationToken.None);
    }

    private static CatalogueEntry AddMetadata(CatalogueEntry entry, ContentAddressedStore store)
    {
        var files = Enumerable.Range(0, Slices)
            .Select(shard => new HashedFile($"shard-{shard}.bin", entry.PieceLength, entry.ModelId, default)).ToList();
        var metainfo = MetainfoBuilder
            .Build(entry.Revision, entry.PieceLength, files, new byte[20 * Slices], out var torrent).Metainfo!;
        return entry with
        {
            ModelId = metainfo.InfoHashV2,
            InfoHashV1 = metainfo.InfoHashV1,
            ManifestHash = store.Put(Manifest.Create(metainfo, files.ConvertAll(_ => entry.ModelId)).ToBytes().Span),
            MetainfoHash = store.Put(torrent),
            MetainfoBytes = torrent.Length,
            Files = Slices,
        };
    }

    private static CatalogueEntry CreateEntry(int number)
    {
        var id = Hash256.Compute(BitConverter.GetBytes(number));
        return new CatalogueEntry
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
