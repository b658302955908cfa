using System.Runtime.CompilerServices;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Reading;

/// <summary>Reads whole files of a model into memory.</summary>
public static class SmallFileReading
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Returns each file once it is complete and has its SHA-256. Leaves out any that is empty or not in the torrent.
    /// </summary>
    /// <param name="reader">The reader.</param>
    /// <param name="content">The model.</param>
    /// <param name="files">The files, which must fit in memory together.</param>
    /// <param name="isWorthWaiting">Gets a missing file, and the milliseconds for which no data has arrived. The read
    /// ends when it returns false for all of them.</param>
    /// <param name="cancellation">Ends the read.</param>
    /// <exception cref="Platform.Runtime.CommandException">The state folder's disk is full or faulty.</exception>
    public static async IAsyncEnumerable<(ManifestFile File, byte[] Bytes)> ReadFilesAsync(
        this ModelReader reader, ModelContent content, IReadOnlyCollection<ManifestFile> files,
        Func<ManifestFile, long, bool> isWorthWaiting, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (listed, layouts) = (content.Manifest.Files, content.Metainfo.Files);
        var partial = Enumerable.Range(0, listed.Length)
            .Where(index => listed[index].Bytes > 0 && files.Contains(listed[index]))
            .ToDictionary(index => index, index => (Bytes: new byte[listed[index].Bytes], Left: layouts[index].Pieces));
        var pieces = partial.Keys.Order().SelectMany(i => Enumerable.Range(layouts[i].FirstPiece, layouts[i].Pieces));
        await using var read = reader.Open(content, [.. pieces], new ReadOptions(InOrder: false), cancellation);
        while (partial.Keys.Any(index => isWorthWaiting(listed[index], read.Status?.IdleMs ?? 0)))
        {
            if (await read.NextAsync(_pollInterval) is not var (piece, bytes)) continue;
            var index = content.Metainfo.GetFileIndex(piece);
            var (whole, left) = partial[index];
            bytes.CopyTo(whole.AsMemory((int)((piece - layouts[index].FirstPiece) * content.Metainfo.PieceLength)));
            partial[index] = (whole, left - 1);
            if (left > 1) continue;
            partial.Remove(index);
            if (Hash256.Compute(whole) == listed[index].Sha256) yield return (listed[index], whole);
        }
    }
}
