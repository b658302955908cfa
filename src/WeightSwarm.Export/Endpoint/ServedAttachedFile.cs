using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;

namespace WeightSwarm.Export.Endpoint;

/// <summary>A file of an attached commit, which is sent from the node's store instead of from pieces.</summary>
internal sealed record ServedAttachedFile(ManifestFile File, ModelCommit Commit, AttachmentFetcher Fetcher)
{
    /// <summary>Verifies the file, and opens it for reading.</summary>
    /// <exception cref="ModelEndpointException">No reachable node has the file.</exception>
    public async Task<IVerifiedFileReader> OpenAsync(CancellationToken cancellation) => new Reader(
        await Fetcher.OpenAsync(Commit, File, cancellation) ?? throw ModelEndpointException.Temporary(
            $"{File.Path} of this commit is unavailable, or a pause is holding it back; " +
            $"{Commit.Entry.ShortName} has the same weights"));

    private sealed class Reader(FileStream source) : IVerifiedFileReader
    {
        private readonly byte[] _buffer = new byte[64 << 10];

        public async Task<ReadOnlyMemory<byte>> ReadAsync(long offset, CancellationToken cancellation)
        {
            source.Position = offset;
            return _buffer.AsMemory(0, await source.ReadAsync(_buffer, cancellation));
        }

        public Task<ReadDelay> WaitAsync(long offset, CancellationToken cancellation) =>
            throw new EndOfStreamException("the file has been truncated");

        public void Dispose() => source.Dispose();
    }
}
