using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Simulation.Fuzz;

/// <summary>A model of two small files, with its .torrent, manifest, entry and a proof of possession.</summary>
internal sealed class FuzzModel
{
    private const int PieceBytes = 16 * 1024;

    public FuzzModel()
    {
        byte[] small = new byte[100], large = new byte[PieceBytes + 50];
        large.AsSpan().Fill(7);
        byte[] layer = [.. HashLeaf(large.AsSpan(0, PieceBytes)), .. HashLeaf(large.AsSpan(PieceBytes))];
        HashedFile[] files =
        [
            new("a", small.Length, MerkleTree.ComputeSmallFileRoot(HashLeaf(small)), default),
            new("b/c", large.Length, MerkleTree.ComputeLargeFileRoot(layer, PieceBytes), layer),
        ];
        var result = MetainfoBuilder.Build("model", PieceBytes, files, new byte[60], out var torrent);
        Metainfo = result.Metainfo ?? throw new InvalidOperationException(result.Reason);
        Torrent = torrent;
        Manifest = Manifest.Create(Metainfo, [Hash256.Compute(small), Hash256.Compute(large)]);
        Leaves = SliceMerkleLeafMap.Create(Metainfo, Metainfo.Pieces);
        Entry = CreateEntry();
        Challenge = new PossessionChallenge(new Nonce(default), Metainfo.InfoHashV2, 0, 1);
        var place = ChallengeLeafSelector.Select(Leaves, Challenge.Nonce, Challenge.Model, 0, 1)[0];
        byte[][] pieces = [small, large[..PieceBytes], large[PieceBytes..]];
        Proof = PossessionProof.Prove(Metainfo, Leaves, place, pieces[Leaves.GetPieceIndex(place)]);
    }

    public Metainfo Metainfo { get; }
    public byte[] Torrent { get; }
    public Manifest Manifest { get; }
    public SliceMerkleLeafMap Leaves { get; }
    public CatalogueEntry Entry { get; }
    public PossessionChallenge Challenge { get; }
    public MerkleLeafProof Proof { get; }

    private CatalogueEntry CreateEntry() => new()
    {
        ModelId = Metainfo.InfoHashV2,
        Model = "org/model",
        Revision = "1",
        InfoHashV1 = Metainfo.InfoHashV1,
        ManifestHash = Manifest.Hash,
        MetainfoHash = Hash256.Compute(Torrent),
        MetainfoBytes = Torrent.Length,
        PieceLength = PieceBytes,
        Pieces = Metainfo.Pieces,
        PiecesPerSlice = Metainfo.Pieces,
        Bytes = Metainfo.Bytes,
        Files = Metainfo.Files.Length,
        Licence = "MIT",
        SliceLeaves = [3],
    };

    private static byte[] HashLeaf(ReadOnlySpan<byte> block) => MerkleTree.HashLeaf(block).ToArray();
}
