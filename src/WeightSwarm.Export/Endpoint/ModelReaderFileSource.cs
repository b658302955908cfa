using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Supplies files to the node's endpoint and dashboard through a <see cref="ModelReader"/>, and decides whether a
/// request may start a download.
/// </summary>
internal sealed partial class ModelReaderFileSource(
    ModelReaderFactory readers, IReadOnlyReplicaTable table, ReplicaWorkQueue queue, SwarmHandle swarm,
    OriginRegistry origins, WorkPauseGate gate, Clock clock, ILogger<ModelReaderFileSource> log)
    : IModelFileSource, IAsyncDisposable
{
    private readonly ModelReader _reader = readers.Create(usesOrigin: true);

    public async Task<IVerifiedFileReader> OpenAsync(ServedModelFile file, ByteRange range, HttpContext context)
    {
        if (file.Attached is { } attached) return attached.Open();
        // The model may have been catalogued a moment ago.
        if (!IsShared(file)) await queue.ReconcileAsync().WaitAsync(context.RequestAborted);
        var (first, last) = (file.GetPieceAt(range.First), file.GetPieceAt(range.Last));
        var reader = new Reader(this, file, [.. Enumerable.Range(first, last - first + 1)], context, clock);
        await reader.CheckAsync();
        return reader;
    }

    public ValueTask DisposeAsync() => _reader.DisposeAsync();

    private bool IsPaused => gate.Fetches.IsPaused;

    private bool IsShared(ServedModelFile file) => table.FindShared(file.Content.Entry) is not null;

    private bool IsLoaded(ServedModelFile file) => table.Find(file.Content.Entry.ModelId) is not null;

    /// <summary>Throws unless this request may download, and the <paramref name="pieces"/> have a source.</summary>
    private async Task CheckFetchAsync(ServedModelFile file, IEnumerable<int> pieces, HttpContext context)
    {
        var (path, entry) = (file.File.Path, file.Content.Entry);
        if (CrossSiteRequestDetector.HasUnknownSource(context.Request))
            throw new ModelEndpointException(
                StatusCodes.Status403Forbidden, "",
                $"{path} is incomplete on this node, and requests from a browser cannot start a download; use a " +
                "download tool such as curl");
        if (gate.Fetches.Reasons is [var pause, ..])
            throw ModelEndpointException.Unavailable(
                $"{path} of {entry.Model} is incomplete on this node, and transfers are paused {pause.Description}; " +
                pause.Remedy);
        var snapshot = await swarm.GetSnapshotAsync(context.RequestAborted);
        if (snapshot?.Declines.FindMatchingRule(entry) is not null)
            throw new ModelEndpointException(
                StatusCodes.Status403Forbidden, "",
                $"the owner of this node has declined {entry.Model}, so it is not fetched; `weightswarm declined` " +
                "lists the rules");
        var sourceless = ModelSourceFinder.GetSlicesWithoutSource(snapshot, entry.ModelId);
        if (pieces.Select(entry.GetSliceIndex).Any(sourceless.Contains) && !origins.IsUsable(entry))
            throw ModelEndpointException.Temporary(
                $"{path} of {entry.Model} is incomplete on this node, and no online node has the rest; see " +
                $"`weightswarm why {ShellQuoting.Quote(entry.Model)}`");
    }

    [LoggerMessage(2901, LogLevel.Warning, "{Model}: cannot send {File}: {Reason}")]
    private partial void LogSendFailed(string model, string file, string reason);

    private sealed class Reader : IVerifiedFileReader
    {
        private const int ChunkBytes = 1 << 20;

        private static readonly TimeSpan _waitTime = TimeSpan.FromSeconds(2), _retryMargin = TimeSpan.FromSeconds(5);

        private readonly ModelReaderFileSource _source;
        private readonly ServedModelFile _file;
        private readonly HttpContext _context;
        private readonly Clock _clock;
        private readonly PieceRead _read;
        private readonly bool _wasShared;
        private volatile bool _mayFetch;
        private Piece? _piece;
        private TimeSpan _keepFetching;

        public Reader(
            ModelReaderFileSource source, ServedModelFile file, int[] pieces, HttpContext context, Clock clock)
        {
            (_source, _file, _context, _clock, _wasShared) = (source, file, context, clock, source.IsShared(file));
            var options = new ReadOptions(InOrder: true) { MayFetch = () => _mayFetch && !source.IsPaused };
            _read = source._reader.Open(file.Content, pieces, options, context.RequestAborted);
        }

        /// <summary>Refuses the request before any of it is sent, if it needs a download that cannot start.</summary>
        public async Task CheckAsync()
        {
            if (_read.Unstored.Any()) await AllowFetchAsync(_read.Unstored);
        }

        public async Task<ReadOnlyMemory<byte>> ReadAsync(long offset, CancellationToken cancellation)
        {
            if (_wasShared && !_source.IsShared(_file) && _source.IsLoaded(_file))
                throw Fail(StatusCodes.Status503ServiceUnavailable, $"{_file.Content.Entry.Model} is no longer shared");
            if (_piece?.Index != _file.GetPieceAt(offset)) _piece = await NextAsync(TimeSpan.Zero);
            if (_piece is not var (index, bytes)) return default;
            var rest = bytes[(int)(offset - _file.GetPieceOffset(index))..];
            return rest[..Math.Min(rest.Length, ChunkBytes)];
        }

        public async Task<ReadDelay> WaitAsync(long offset, CancellationToken cancellation)
        {
            // A holder may return while the client waits, but a repair without a source is not worth waiting for.
            await AllowFetchAsync(!_context.Response.HasStarted || _read.FoundDamage ? _read.Missing : []);
            _piece = await NextAsync(_waitTime);
            return new ReadDelay(_read.FoundDamage
                ? "is damaged or unreadable on this node, and no other node has sent it yet; see `weightswarm status`"
                : "is being fetched, but no data has arrived yet");
        }

        public void ExpectRetry(TimeSpan delay) => _keepFetching = delay + _retryMargin;

        public void Dispose() => _ = CloseAsync();

        private async Task CloseAsync()
        {
            if (_read.Status is not null) await Task.Delay(_keepFetching, _clock.Time);
            await _read.DisposeAsync();
        }

        private async Task AllowFetchAsync(IEnumerable<int> needingSource)
        {
            await _source.CheckFetchAsync(_file, needingSource, _context);
            _mayFetch = true;
        }

        private async Task<Piece?> NextAsync(TimeSpan wait)
        {
            try
            {
                return await _read.NextAsync(wait);
            }
            catch (CommandException e)
            {
                throw Fail(
                    e.Code == ErrorCode.NoSpace
                        ? StatusCodes.Status507InsufficientStorage : StatusCodes.Status503ServiceUnavailable,
                    e.Message);
            }
        }

        private ModelEndpointException Fail(int status, string reason)
        {
            _source.LogSendFailed(_file.Content.Entry.Model, _file.File.Path, reason);
            return new(status, "", reason);
        }
    }
}
