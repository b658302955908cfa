using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Export.Endpoint;

/// <summary>A file of an attached commit, which is sent from the node's store instead of from pieces.</summary>
internal sealed record ServedAttachedFile(ManifestFile File, CatalogueEntry Commit, AttachmentFetcher Fetcher)
{
    private const int ChunkBytes = 64 << 10;

    /// <summary>Verifies the file, and passes a range of it to <paramref name="write"/> in chunks.</summary>
    /// <exception cref="ModelEndpointException">No reachable node has the file.</exception>
    public async Task SendAsync(ByteRange range, Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellation)
    {
        await using var source = await Fetcher.OpenAsync(Commit, File, cancellation)
            ?? throw ModelEndpointException.Unavailable(
                $"{File.Path} of this commit is unavailable; " +
                $"{ModelReferenceResolver.FormatShortName(Commit.GetStored())} has the same weights");
        source.Position = range.First;
        var buffer = new byte[ChunkBytes];
        for (var left = range.Length; left > 0; left -= ChunkBytes)
        {
            var chunk = buffer.AsMemory(0, (int)Math.Min(left, ChunkBytes));
            await source.ReadExactlyAsync(chunk, cancellation);
            await write(chunk);
        }
    }
}
