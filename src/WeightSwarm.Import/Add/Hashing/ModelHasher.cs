using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>
/// Computes a model's BitTorrent v1 piece hashes (SHA-1), v2 Merkle trees (BEP 52) and per-file SHA-256, reading every
/// file once. See <see cref="ModelHashPipeline"/> for the threading. With a journal, an interrupted run resumes after
/// the finished files; a partly read file is read again, because .NET cannot save the state of a SHA-256.
/// </summary>
internal sealed class ModelHasher
{
    // One thread for the SHA-256 and two for the pieces outrun any line, and each holds buffers for the whole download.
    private const int MaxGrowingWorkers = 3;

    private readonly int _workers;

    /// <summary>Creates a hasher with 1 to 64 threads; 0 means one per processor.</summary>
    public ModelHasher(int workers = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(workers);
        _workers = Math.Clamp(workers == 0 ? Environment.ProcessorCount : workers, 1, 64);
    }

    /// <inheritdoc cref="ModelHashPipeline.UsesDiskTimeouts"/>
    public bool UsesDiskTimeouts { get; init; }

    /// <summary>
    /// Hashes the files of a scan, using at most 64 MiB of buffers per thread. Cancellation is checked after
    /// each piece. Progress is reported by one thread at a time and never decreases. The piece length is in bytes; null
    /// uses <see cref="PieceLength.Choose"/>. Unless <paramref name="hashCache"/> is null, the hashes of finished files
    /// are saved there for resuming, even on cancellation.
    /// </summary>
    /// <exception cref="CommandException">A file has changed or is unreadable, or the model is too large.</exception>
    public async Task<HashedModel> HashAsync(
        FolderScanResult scan, string torrentName, IProgress<FileHashProgress>? progress = null,
        long? pieceLength = null, ImportHashCache? hashCache = null, CancellationToken cancellation = default)
    {
        var length = pieceLength ?? PieceLength.Choose(scan.Bytes);
        ModelSizeLimits.Check(scan);
        var journal = hashCache is null
            ? null
            : new FileHashJournal(hashCache, new ImportHashCacheKey(torrentName, length, scan.Files.Length > 1));
        var pipeline = new ModelHashPipeline(scan.Files, length, scan.Files.Length > 1, _workers, journal, progress)
        {
            UsesDiskTimeouts = UsesDiskTimeouts,
        };
        await pipeline.RunAsync(cancellation).ConfigureAwait(false);
        return Assemble(scan.Files, torrentName, length, pipeline);
    }

    /// <summary>
    /// Hashes one file while the rest of its model is still downloading, and returns its SHA-256. Saves the hashes in
    /// <paramref name="journal"/>, so that <c>add</c> need not read the file again unless it changes. Pass the same key
    /// and journal as for hashing the whole model. Cancellation is checked after each piece.
    /// </summary>
    /// <remarks>
    /// A <paramref name="growing"/> file is hashed as its bytes arrive. Pass null for a complete one.
    /// </remarks>
    /// <exception cref="IOException">The file cannot be read or has changed.</exception>
    internal async Task<Hash256> HashFileAsync(
        ScannedFile file, ImportHashCacheKey key, FileHashJournal journal, GrowingFile? growing,
        CancellationToken cancellation)
    {
        if (growing is null && journal.Find(file) is { } known) return known.Sha256;
        var workers = growing is null ? _workers : Math.Min(_workers, MaxGrowingWorkers);
        var pipeline = new ModelHashPipeline(
            [file], key.PieceLength, key.Padded, workers, journal: null, progress: null)
        {
            UsesDiskTimeouts = UsesDiskTimeouts,
            // The pipeline has its own threads, which may block.
            WaitForBytes = growing is null
                ? null : (offset, bytes) => growing.WaitForBytes(offset, bytes).GetAwaiter().GetResult(),
            ReadUnstored = growing?.ReadUnstored,
        };
        try
        {
            await pipeline.RunAsync(cancellation).ConfigureAwait(false);
        }
        catch (CommandException e)
        {
            throw new IOException(e.Message, e);
        }
        var entry = pipeline.GetJournalEntries().Single();
        if (growing is not null)
        {
            await growing.Completed.WaitAsync(cancellation).ConfigureAwait(false);
            var final = DiskFiles.ReadStamp(entry.Path) ?? throw new IOException($"'{entry.Path}' no longer exists");
            entry = FileHashJournal.Restamp(entry, entry.Path, final);
        }
        journal.Record(entry);
        return entry.Sha256;
    }

    private static HashedModel Assemble(
        ImmutableArray<ScannedFile> files, string torrentName, long pieceLength, ModelHashPipeline pipeline)
    {
        var hashed = pipeline.GetHashedFiles();
        var built = MetainfoBuilder.Build(torrentName, pieceLength, hashed, pipeline.PiecesV1.Span, out var bytes);
        if (built.Metainfo is null) throw new CommandException(ErrorCode.Unsuitable, built.Reason);
        var manifest = Manifest.Create(built.Metainfo, pipeline.GetSha256Hashes());
        return new HashedModel(bytes, built.Metainfo, manifest, files)
        {
            ReusedBytes = pipeline.ReusedBytes,
            Mismatches = [.. pipeline.GetMismatches()],
            HashedFiles = hashed,
            PiecesV1 = pipeline.PiecesV1,
        };
    }
}
