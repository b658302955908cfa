using System.Buffers;
using System.Security.Cryptography;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Computes the SHA-256 of staged files while their pieces arrive, so that they need not be read back from disk. Each
/// file advances by itself, because several holders may be sending different ones. Files that match are added to
/// <see cref="RestoreStagingFolder.HashedFiles"/>. A mismatch proves nothing, because the engine may report a piece
/// before writing it, so <see cref="RestorePipeline"/> reads such a file again.
/// </summary>
/// <param name="selection">The files.</param>
/// <param name="staging">Their folder.</param>
/// <param name="report">Takes the progress of the hashing that remains after a transfer.</param>
/// <param name="staged">The pieces that are in the files, which <see cref="Add"/> updates. Null if the engine writes
/// them.</param>
internal sealed class ArrivingFileHasher(
    RestoreFileSelection selection, RestoreStagingFolder staging, Action<RestoreProgress> report,
    bool[]? staged = null)
{
    private const int BlockBytes = 256 << 10, WriteBackBytes = 16 << 20;

    // The most that Add reads before it leaves the rest to the background, and lets the download go on.
    private const long MaxCatchUpBytes = 64 << 20;

    private readonly Metainfo _metainfo = selection.Content.Metainfo;
    private readonly OrderedDictionary<int, FileHash> _files = ListUnhashed(selection, staging);
    private readonly WakeSignal _advanced = new();
    private volatile bool[]? _readable = staged;
    private volatile bool _isDownloaded;
    private bool[]? _latest;

    /// <summary>Takes the engine's verified pieces. They are read after the next call, to allow for writing.</summary>
    public void Advance(bool[]? verified)
    {
        (_readable, _latest) = (_latest, verified);
        _advanced.Set();
    }

    /// <summary>
    /// Marks a piece that the caller has written as staged. If it is its file's next, hashes it from memory, and then
    /// the pieces that overtook it, which are still in the page cache.
    /// </summary>
    public void Add(int piece, ReadOnlySpan<byte> bytes)
    {
        if (!_files.TryGetValue(_metainfo.GetFileIndex(piece), out var file))
        {
            _readable![piece] = true;
            return;
        }
        lock (file.Lock)
        {
            // Under the lock, or the background could read the piece that is in memory.
            _readable![piece] = true;
            if (piece != file.NextPiece) return;
            file.Append(bytes);
            Complete(file);
            for (var read = 0L; read < MaxCatchUpBytes && TryHashNext(file);) read += _metainfo.PieceLength;
            if (IsReadable(file)) _advanced.Set();
        }
    }

    /// <summary>
    /// Hashes in the background during a transfer, which must call <see cref="Advance"/> or <see cref="Add"/> and
    /// returns whether it has written all pieces. If it has, the files in progress are finished too.
    /// </summary>
    public async Task<bool> HashDuringAsync(Func<Task<bool>> transfer, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var hashing = Task.Run(() => HashFilesAsync(stop.Token), CancellationToken.None);
        try
        {
            if (!await transfer()) return false;
            _isDownloaded = true;
            _advanced.Set();
            await hashing;
            return true;
        }
        finally
        {
            await stop.CancelAsync();
            await hashing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static OrderedDictionary<int, FileHash> ListUnhashed(
        RestoreFileSelection selection, RestoreStagingFolder staging)
    {
        var (content, hashed) = (selection.Content, staging.HashedFiles.ToHashSet());
        return new(selection.Indexes
            .Where(index => content.Manifest.Files[index] is { Bytes: > 0 } file && !hashed.Contains(file))
            .Select(index => KeyValuePair.Create(
                index, new FileHash(content.Metainfo.Files[index], content.Manifest.Files[index]))));
    }

    private async Task HashFilesAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var isLastPass = _isDownloaded;
            // Later files that are not started when the download ends are hashed faster in parallel.
            foreach (var file in _files.Values.Where((file, n) => n == 0 || file.Hash is not null || !_isDownloaded))
                while (TryHashNext(file))
                    cancellation.ThrowIfCancellationRequested();
            if (isLastPass) return;
            await _advanced.WaitAsync(cancellation);
        }
    }

    private bool IsReadable(FileHash file) => file.NextPiece is { } next && (_isDownloaded || _readable?[next] == true);

    /// <summary>Reads and hashes a file's next piece, if it is staged. Gives the file up if that fails.</summary>
    private bool TryHashNext(FileHash file)
    {
        lock (file.Lock)
        {
            if (!IsReadable(file)) return false;
            var buffer = ArrayPool<byte>.Shared.Rent(BlockBytes);
            try
            {
                using var handle = FileHasher.Open(GetPath(file));
                for (var left = _metainfo.GetPieceBytes(file.NextPiece!.Value); left > 0; left -= BlockBytes)
                {
                    var block = buffer.AsSpan(0, (int)Math.Min(BlockBytes, left));
                    if (!LocalPieceSource.TryFill(handle, file.Bytes, block)) throw new EndOfStreamException();
                    file.Append(block);
                }
                Complete(file);
            }
            catch (Exception e) when (Disk.IsError(e))
            {
                file.End();
            }
            ArrayPool<byte>.Shared.Return(buffer);
            return true;
        }
    }

    /// <summary>Moves on from a piece whose bytes have been appended.</summary>
    private void Complete(FileHash file)
    {
        file.NextPiece++;
        var isWhole = file.Bytes == file.Listed.Bytes;
        if (isWhole && file.End() == file.Listed.Sha256) staging.HashedFiles.Add(file.Listed);
        if (file.Bytes % WriteBackBytes != 0) return;
        // This starts the write-back, which leaves little for the fsync at the end.
        using (var handle = LinuxFileSyscalls.Open(GetPath(file), LinuxOpenFlags.NonBlocking, out _))
            if (handle is not null)
                LinuxFileSyscalls.DropCached(handle, file.Bytes - WriteBackBytes, WriteBackBytes);
        if (_isDownloaded)
            report(new RestoreProgress(RestorePhase.Verifying, file.Bytes, file.Listed.Bytes, 0, 0, file.Listed.Path));
    }

    private string GetPath(FileHash file) => Path.Combine(staging.Files, _metainfo.Name, file.Listed.Path);

    /// <summary>The hash of the start of a file.</summary>
    private sealed class FileHash(MetainfoFileEntry entry, ManifestFile listed)
    {
        public Lock Lock { get; } = new();

        public ManifestFile Listed => listed;

        /// <summary>Null unless the file is started and has not ended.</summary>
        public IncrementalHash? Hash { get; private set; }

        public long Bytes { get; private set; }

        /// <summary>Null once the file has ended.</summary>
        public int? NextPiece { get; set; } = entry.FirstPiece;

        public void Append(ReadOnlySpan<byte> bytes)
        {
            (Hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256)).AppendData(bytes);
            Bytes += bytes.Length;
        }

        /// <summary>Returns the hash of the appended bytes; null if there are none.</summary>
        public Hash256? End()
        {
            using var hash = Hash;
            (Hash, NextPiece) = (null, null);
            return hash is null ? null : new Hash256(hash.GetHashAndReset());
        }
    }
}
