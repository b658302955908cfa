using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Tests.Torrent;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A torrent of a 4 MiB file followed by a small one. The seed alone decides their content.</summary>
internal sealed class TorrentCopy
{
    public const int MiB = 1 << 20, SmallBytes = 700;
    public const string Weights = "q4/model.gguf", Small = "tokenizer.json";

    public TorrentCopy(string name = "first", int pieceLength = MiB, int seed = 1)
    {
        Source = TestTorrent.Create(seed, name, pieceLength, (Weights, 4 * MiB), (Small, SmallBytes));
        Info = Metainfo.Parse(Source.Metainfo).Metainfo!;
        Files =
        [
            .. Info.Files.Select(file =>
                new ManifestFile(file.Path, file.Bytes, Hash256.Compute(Source.Files[file.Path]), file.PiecesRoot)),
        ];
    }

    public TestTorrent Source { get; }

    public Metainfo Info { get; }

    public ImmutableArray<ManifestFile> Files { get; }

    /// <summary>Leaves the start of the weights behind, as a killed transfer does.</summary>
    public void Stage(string staging, int bytes)
    {
        var path = Path.Combine(StagedFiles.Activate(staging, Info, Files)[0].Root, Weights);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, Source.Files[Weights].AsSpan(0, bytes), 0);
        RandomAccess.FlushToDisk(file);
    }

    /// <summary>Counts the staged pieces of the weights, and the pieces that were read to find them.</summary>
    public (int Found, int Read) Resume(string staging)
    {
        var (verified, read) = (new bool[Info.Pieces], 0);
        StagedFiles.Activate(staging, Info, Files)[0].FindPieces(verified, () => read++);
        return (verified.Count(isVerified => isVerified), read);
    }
}
