using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Endpoint;

/// <summary>A file of an attached commit, which is sent from the node's store instead of from pieces.</summary>
internal sealed record ServedAttachedFile(ManifestFile File, ModelCommit Commit, AttachmentFetcher Fetcher, Clock Clock)
{
    public bool IsStored => Fetcher.IsStored(File);

    /// <summary>
    /// Opens the file, which is fetched if necessary. It has only one hash, so no byte can be read until all have
    /// arrived. The fetch outlives the reader.
    /// </summary>
    public IVerifiedFileReader Open() => new Reader(this);

    private sealed class Reader(ServedAttachedFile file) : IVerifiedFileReader
    {
        private static readonly TimeSpan _waitTime = TimeSpan.FromMilliseconds(250);

        private readonly byte[] _buffer = new byte[64 << 10];
        private FileStream? _source;
        private Task? _fetch;
        private Instant _waitingSince;
        private long _pendingAtStart;

        public async Task<ReadOnlyMemory<byte>> ReadAsync(long offset, CancellationToken cancellation)
        {
            // Checked first, because the fetch may end just after the store has been searched.
            var endedFetch = _fetch is { IsCompleted: true } ? _fetch : null;
            _source ??= file.Fetcher.OpenStored(file.File);
            if (_source is not null)
            {
                _source.Position = offset;
                return _buffer.AsMemory(0, await _source.ReadAsync(_buffer, cancellation));
            }
            if (endedFetch is null) return default;
            await endedFetch;
            throw ModelEndpointException.Temporary(
                $"{file.File.Path} of this commit is unavailable, or a pause is holding it back; " +
                $"{file.Commit.Entry.ShortName} has the same weights");
        }

        public async Task<ReadDelay> WaitAsync(long offset, CancellationToken cancellation)
        {
            if (_source is not null) throw new EndOfStreamException("the file has been truncated");
            if (_fetch is null)
            {
                (_waitingSince, _pendingAtStart) = (file.Clock.Now, CountPendingBytes());
                _fetch = FetchAsync(cancellation);
            }
            await _fetch.WaitAsync(_waitTime, file.Clock.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return new ReadDelay("is still arriving from the nodes that store it; try again later");
        }

        public long EstimateWaitMs()
        {
            var pending = CountPendingBytes();
            var received = _pendingAtStart - pending;
            var isArriving = _fetch is { IsCompleted: false } && received > 0;
            return isArriving ? pending * file.Clock.Now.Since(_waitingSince) / received : 0;
        }

        public void Dispose() => _source?.Dispose();

        private async Task FetchAsync(CancellationToken cancellation) =>
            await file.Fetcher.FetchAsync(file.Commit, dials: true, cancellation);

        private long CountPendingBytes() => file.Fetcher.CountPendingBytes(file.Commit, file.File);
    }
}
