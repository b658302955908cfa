using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Reading;

/// <summary>How a model's pieces are read.</summary>
/// <param name="InOrder">Whether they are needed in ascending order. Otherwise those on disk come first, and the rest
/// are downloaded from all holders at once.</param>
public sealed record ReadOptions(bool InOrder)
{
    /// <summary>Returns whether pieces may be downloaded now. It is called often, on any thread.</summary>
    public Func<bool> MayFetch { get; init; } = () => true;

    /// <summary>Whether the reader hashes whole files, so that a downloaded piece needs no second check.</summary>
    public bool ReaderVerifiesFiles { get; init; }
}

/// <summary>One read of some of a model's pieces; see <see cref="ModelReader"/>. Calls must not overlap.</summary>
public sealed class PieceRead : IAsyncDisposable
{
    private const long DiskRetryIntervalMs = 2_000;

    private readonly ModelReader _reader;
    private readonly ModelContent _content;
    private readonly IReadOnlyList<int> _pieces;
    private readonly ReadOptions _options;
    private readonly Clock _clock;
    private readonly ModelDisks _disks;
    private readonly CancellationToken _cancellation;
    private readonly SortedSet<int> _missing = [];
    private readonly IAsyncEnumerator<Piece> _firstTry;
    private IAsyncEnumerator<Piece>? _retry;
    private (PieceBuffer Buffer, PieceDownloadWindow Window)? _download;
    private byte[]? _bytes;
    private int _tried, _failuresInARow;
    private long _deliveredAtMs, _retryAtMs;

    // The last piece to download although this node has recorded it.
    private volatile int _doubtedUpTo = -1;

    internal PieceRead(
        ModelReader reader, ModelContent content, IReadOnlyList<int> pieces, ReadOptions options, ModelDisks disks,
        Clock clock, CancellationToken cancellation)
    {
        (_reader, _content, _pieces, _options, _disks, _clock) = (reader, content, pieces, options, disks, clock);
        (_cancellation, _firstTry) = (cancellation, ReadFromDisks(pieces, cancellation));
    }

    /// <summary>Whether every piece has been returned.</summary>
    public bool IsComplete => _tried == _pieces.Count && _missing.Count == 0;

    /// <summary>The pieces that the disks did not supply, and that have not arrived since.</summary>
    public IReadOnlyCollection<int> Missing => _missing;

    /// <summary>The read's pieces that this node has no record of storing.</summary>
    public IEnumerable<int> Unstored => _pieces.Where(piece => !_disks.IsStored(piece));

    /// <inheritdoc cref="ModelDisks.FoundDamage"/>
    public bool FoundDamage => _disks.FoundDamage;

    /// <summary>The state of the download; null if none was needed or allowed so far.</summary>
    public FetchStatus? Status => _download?.Buffer.Status is { } shared
        ? shared with { IdleMs = Math.Min(shared.IdleMs, _clock.Now.MonotonicMs - _deliveredAtMs) } : null;

    /// <summary>
    /// Returns the next piece, valid until the next call. Returns null if the read is complete, or no piece was
    /// downloaded within <paramref name="wait"/>. The time for reading from a disk is extra.
    /// </summary>
    /// <exception cref="CommandException">The state folder's disk is full or faulty.</exception>
    public async Task<Piece?> NextAsync(TimeSpan wait)
    {
        var next = await ReadDisksAsync();
        if (next is null && _missing.Count > 0)
            next = await RetryDisksAsync() ?? await DownloadAsync(wait);
        if (next is not { } piece) return null;
        _missing.Remove(piece.Index);
        _deliveredAtMs = _clock.Now.MonotonicMs;
        if (_download is var (buffer, window)) buffer.Complete(window, piece.Index);
        return piece;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_download is var (buffer, window)) buffer.Leave(window);
        await _firstTry.DisposeAsync();
        if (_retry is not null) await _retry.DisposeAsync();
    }

    private async Task<Piece?> ReadDisksAsync()
    {
        while (!(_options.InOrder && _missing.Count > 0) && await _firstTry.MoveNextAsync())
        {
            var piece = _firstTry.Current;
            _tried++;
            _failuresInARow = piece.Bytes.IsEmpty && _disks.IsStored(piece.Index) ? _failuresInARow + 1 : 0;
            if (!piece.Bytes.IsEmpty) return piece;
            _missing.Add(piece.Index);
            // One bad piece costs one download. If a whole disk has failed, the download gets ever further ahead.
            _doubtedUpTo = piece.Index + Math.Max(0, _failuresInARow - 1);
            _retryAtMs = _clock.Now.MonotonicMs + DiskRetryIntervalMs;
        }
        return null;
    }

    /// <summary>Looks for pieces that this node has fetched for itself, or got back with a disk, meanwhile.</summary>
    private async Task<Piece?> RetryDisksAsync()
    {
        if (_retry is null && _clock.Now.MonotonicMs < _retryAtMs) return null;
        _retry ??= ReadFromDisks([.. _missing.Where(_disks.IsStored)], _cancellation);
        while (await _retry.MoveNextAsync())
            if (!_retry.Current.Bytes.IsEmpty) return _retry.Current;
        await _retry.DisposeAsync();
        (_retry, _retryAtMs) = (null, _clock.Now.MonotonicMs + DiskRetryIntervalMs);
        return null;
    }

    private async Task<Piece?> DownloadAsync(TimeSpan wait)
    {
        if (_download is null && _options.MayFetch())
        {
            var window = new PieceDownloadWindow(
                _missing.Concat(_pieces.Skip(_tried)), _options.InOrder ? null : _content.Entry.PiecesPerSlice)
            {
                IsWanted = piece => (!_options.InOrder || piece <= _doubtedUpTo || !_disks.IsStored(piece))
                    && _options.MayFetch(),
            };
            (_download, _deliveredAtMs) = ((_reader.Join(_content, window), window), _clock.Now.MonotonicMs);
        }
        if (_download is not var (buffer, _))
        {
            await Task.Delay(wait, _clock.Time, _cancellation);
            return null;
        }
        _bytes ??= GC.AllocateUninitializedArray<byte>((int)_pieces.Max(_content.Metainfo.GetPieceBytes));
        return await buffer.ReadAsync(_missing, _bytes, !_options.ReaderVerifiesFiles, wait, _cancellation);
    }

    private IAsyncEnumerator<Piece> ReadFromDisks(IReadOnlyList<int> pieces, CancellationToken cancellation) =>
        _disks.ReadAsync(pieces, cancellation).GetAsyncEnumerator(cancellation);
}
