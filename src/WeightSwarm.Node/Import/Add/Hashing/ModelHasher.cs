using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Import.Add.Hashing;

/// <summary>
/// Hashes a model in one pass in which every file is read once: SHA-1 of v1's pieces, BEP 52's trees, and SHA-256 of
/// each file. See <see cref="HashPipeline"/> for how the threads share the work. With a journal, a run that was cut
/// short goes on with the next file: what was read of the file in hand is read again, since the state of a SHA-256
/// cannot be saved with the framework's hashes.
/// </summary>
internal sealed class ModelHasher
{
    private readonly int _workers;

    /// <summary>Hashes with so many threads, 1 to 64; 0 takes one per processor.</summary>
    public ModelHasher(int workers = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(workers);
        _workers = Math.Clamp(workers == 0 ? Environment.ProcessorCount : workers, 1, 64);
    }

    /// <summary>Hashes what a complete scan found. Memory: at most 64 MiB of buffers per thread.</summary>
    /// <param name="scan">A complete scan.</param>
    /// <param name="torrentName">See <see cref="ModelName.TorrentName"/>.</param>
    /// <param name="progress">Called by one thread at a time, bytes never fewer than before.</param>
    /// <param name="pieceLength">Bytes; null for <see cref="PieceLength.For"/>.</param>
    /// <param name="ingest">Where finished files are kept and looked for; null: nowhere.</param>
    /// <param name="cancellation">Ends the work within one piece.</param>
    /// <exception cref="OperationCanceledException">It was cancelled; finished files are kept.</exception>
    public async Task<HashResult> HashAsync(
        FolderScanResult scan, string torrentName, IProgress<WeightProgress>? progress = null,
        long? pieceLength = null, IngestStore? ingest = null, CancellationToken cancellation = default)
    {
        if (scan.Outcome != ScanOutcome.Complete) throw new ArgumentException(scan.Reason, nameof(scan));
        var length = pieceLength ?? PieceLength.For(scan.Bytes);
        var pieces = scan.Files.Sum(file => PieceLength.Count(file.Bytes, length));
        if (pieces > Metainfo.MaxPieces) return TooManyPieces(scan, pieces, length);
        if (MetainfoBytes(scan, length) is > Metainfo.MaxBytes and var bytes) return TooLong(scan, bytes);
        var journal = ingest is null
            ? null
            : new IngestJournal(ingest, new IngestKey(torrentName, length, scan.Files.Length > 1));
        var pipeline = new HashPipeline(
            scan.Files, length, scan.Files.Length > 1, _workers, journal, progress, cancellation);
        if (await pipeline.RunAsync().ConfigureAwait(false) is { } fault) return fault;
        return Assemble(scan.Files, torrentName, length, pipeline);
    }

    /// <summary>
    /// Hashes one file of a model whose other files are not here yet, and keeps the hashes for the <c>add</c> of the
    /// whole, which then does not read it again.
    /// </summary>
    /// <param name="file">As it is now, and will be then.</param>
    /// <param name="key">With which the whole will be hashed.</param>
    /// <param name="journal">Of that key; where the hashes are kept, and those of an earlier run are.</param>
    /// <param name="cancellation">Ends the work within one piece.</param>
    /// <returns>SHA-256 of the file.</returns>
    /// <exception cref="IOException">It cannot be read, or changes.</exception>
    internal async Task<Hash256> HashFileAsync(
        ScannedFile file, IngestKey key, IngestJournal journal, CancellationToken cancellation)
    {
        if (journal.Find(file) is { } known) return known.Sha256;
        var pipeline = new HashPipeline(
            [file], key.PieceLength, key.Padded, _workers, journal: null, progress: null, cancellation);
        if (await pipeline.RunAsync().ConfigureAwait(false) is { } fault) throw new IOException(fault.Reason);
        var kept = pipeline.Kept().Single();
        journal.Keep(kept);
        return kept.Sha256;
    }

    private static HashResult Assemble(
        ImmutableArray<ScannedFile> files, string torrentName, long pieceLength, HashPipeline pipeline)
    {
        var hashed = pipeline.Hashed();
        var built = MetainfoBuilder.Build(torrentName, pieceLength, hashed, pipeline.PiecesV1.Span, out var bytes);
        if (built.Metainfo is null) return new HashResult(HashOutcome.Unsuitable, built.Reason, null);
        var manifest = Manifest.Of(built.Metainfo, pipeline.Sha256());
        return new HashResult(HashOutcome.Complete, "", new HashedModel(bytes, built.Metainfo, manifest, files)
        {
            KeptBytes = pipeline.KeptBytes,
            Hashed = hashed,
            PiecesV1 = pipeline.PiecesV1,
        });
    }

    /// <summary>
    /// About how long the .torrent becomes, in which each file stands twice with its path, and once with its padding. A
    /// manifest is always shorter, and has the same limit.
    /// </summary>
    private static long MetainfoBytes(FolderScanResult scan, long pieceLength) => scan.Files.Sum(file =>
    {
        var pieces = PieceLength.Count(file.Bytes, pieceLength);
        return 165 + 2L * System.Text.Encoding.UTF8.GetByteCount(file.Path) + pieces * Sha1.Size
            + (pieces > 1 ? 45 + pieces * Hash256.Size : 0);
    });

    private static HashResult TooLong(FolderScanResult scan, long bytes) => new(
        HashOutcome.Unsuitable,
        $"'{scan.Root}' has {scan.Files.Length} files, whose .torrent would have about {bytes} bytes; "
            + $"{Metainfo.MaxBytes} is the limit; pack some of them together",
        null);

    private static HashResult TooManyPieces(FolderScanResult scan, long pieces, long length) => new(
        HashOutcome.Unsuitable,
        $"'{scan.Root}' has {pieces} pieces of {length} bytes; {Metainfo.MaxPieces} is the limit; split the model",
        null);
}
