using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// A model whose files contain a unique label followed by zeros, so that only the first piece of each file has to be
/// hashed. All piece hashes are correct. The manifest's SHA-256 of each file is not, so no file may be read to its end.
/// </summary>
internal sealed class SparseModel
{
    private readonly string _name;
    private readonly long[] _fileBytes;

    /// <param name="name">The model's name without an organisation; unique in its network.</param>
    /// <param name="fileBytes">Approximate file sizes. Each is rounded down to whole pieces, and to at least 2.</param>
    /// <param name="sliceBytes">Size of the model's slices.</param>
    /// <param name="piecesAsForBytes">Gives it the piece length of a model of this size, instead of its own.</param>
    public SparseModel(string name, long[] fileBytes, long sliceBytes, long? piecesAsForBytes = null)
    {
        var pieceLength = PieceLength.Choose(piecesAsForBytes ?? fileBytes.Sum());
        _name = name;
        _fileBytes = [.. fileBytes.Select(bytes => Math.Max(2, bytes / pieceLength) * pieceLength)];
        var (files, piecesV1) = HashFiles(pieceLength);
        var built = MetainfoBuilder.Build(TorrentName, pieceLength, files, piecesV1, out var torrent);
        var metainfo = built.Metainfo ?? throw new InvalidOperationException($"{name} is invalid: {built.Reason}");
        var layout = SliceLayout.Compute(metainfo, sliceBytes);
        Torrent = torrent;
        Manifest = Manifest.Create(metainfo, [.. files.Select(file => file.PiecesRoot)]);
        Entry = new CatalogueEntry
        {
            ModelId = metainfo.InfoHashV2,
            Model = $"bench/{name}",
            // Given a commit id, the daemon would look for the model on Hugging Face.
            Revision = "sparse",
            InfoHashV1 = metainfo.InfoHashV1,
            ManifestHash = Manifest.Hash,
            MetainfoHash = Hash256.Compute(torrent),
            MetainfoBytes = torrent.Length,
            PieceLength = pieceLength,
            Pieces = metainfo.Pieces,
            PiecesPerSlice = layout.PiecesPerSlice,
            Bytes = _fileBytes.Sum(),
            Files = files.Count,
            Licence = "MIT",
            SliceLeaves = layout.SliceLeaves,
        };
    }

    public CatalogueEntry Entry { get; set; }
    public Manifest Manifest { get; }
    public byte[] Torrent { get; }
    public string TorrentName => $"bench--{_name}";

    public static string GetFileName(int file) => $"weights-{file:000}.dat";

    /// <summary>Creates the files below the torrent's save folder. Each occupies one block.</summary>
    public void WriteFiles(string saveFolder)
    {
        var folder = Directory.CreateDirectory(Path.Combine(saveFolder, TorrentName)).FullName;
        for (var file = 0; file < _fileBytes.Length; file++)
        {
            using var stream = File.Create(Path.Combine(folder, GetFileName(file)));
            stream.Write(GetLabel(file));
            stream.SetLength(_fileBytes[file]);
        }
    }

    // Without a label, the daemon would find identical files and link them.
    private byte[] GetLabel(int file) => Encoding.ASCII.GetBytes($"{_name} {file}");

    private (List<HashedFile> Files, byte[] PiecesV1) HashFiles(long pieceLength)
    {
        var zeros = HashPiece([], pieceLength);
        List<HashedFile> files = [];
        using var piecesV1 = new MemoryStream();
        for (var file = 0; file < _fileBytes.Length; file++)
        {
            var first = HashPiece(GetLabel(file), pieceLength);
            var layer = new byte[_fileBytes[file] / pieceLength * Hash256.Size];
            for (var at = 0; at < layer.Length; at += Hash256.Size)
            {
                var (v1, v2) = at == 0 ? first : zeros;
                piecesV1.Write(v1);
                v2.CopyTo(layer.AsSpan(at));
            }
            files.Add(new HashedFile(
                GetFileName(file), _fileBytes[file], MerkleTree.ComputeLargeFileRoot(layer, pieceLength), layer));
        }
        return (files, piecesV1.ToArray());
    }

    private static (byte[] V1, Hash256 V2) HashPiece(byte[] start, long pieceLength)
    {
        var piece = new byte[pieceLength];
        start.CopyTo(piece, 0);
        return (Sha1.Compute(piece), MerkleTree.ComputePieceHash(MerkleTree.HashLeaves(piece), pieceLength));
    }
}
