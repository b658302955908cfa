using System.Buffers;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>
/// Hashes a model's files on a pool of worker threads. A worker reads one piece of a file, block by block, and computes
/// the file's SHA-256 and the BitTorrent v1 and v2 piece hashes while each block is in the CPU cache. A file's SHA-256
/// must be computed sequentially, so if there are fewer files than workers, the reader hands the piece to another
/// worker for the piece hashes. That way a single large file also keeps all workers busy.
/// </summary>
internal sealed class ModelHashPipeline
{
    private const long BufferBytesPerWorker = 64 << 20;
    private const int BlockBytes = 1 << 17;
    private const int MaxOpenFiles = 8;
    private const long ReadAheadBytes = 8 << 20;
    // A disk with at least this much read-ahead of its own needs no explicit read-ahead requests.
    private const long MinOwnReadAheadBytes = 1 << 20;

    private readonly object _lock = new();
    private readonly FileHashState[] _files;
    private readonly byte[] _piecesV1;
    private readonly long _pieceLength;
    private readonly long _totalBytes;
    private readonly int _workers;
    private readonly int _maxBuffers;
    private readonly bool _diskReadsAhead;
    private readonly FileHashJournal? _journal;
    private readonly IProgress<FileHashProgress>? _progress;
    private readonly Queue<FileHashState> _unopened;
    private readonly Queue<FileHashState> _idle = new();
    private readonly Queue<PieceBuffer> _pieces = new();
    private readonly Stack<PieceBuffer> _free = new();
    private int _open;
    private int _reading;
    private int _buffers;
    private bool _stopped;
    private long _doneBytes;

    public ModelHashPipeline(
        ImmutableArray<ScannedFile> files, long pieceLength, bool padded, int workers, FileHashJournal? journal,
        IProgress<FileHashProgress>? progress)
    {
        (_pieceLength, _workers, _journal, _progress) = (pieceLength, workers, journal, progress);
        _totalBytes = files.Sum(file => file.Bytes);
        _maxBuffers = (int)Math.Min(workers * BufferBytesPerWorker / pieceLength, 3 * (workers - 1) + 1);
        // Read-ahead is only a hint, so checking the first file's volume is enough.
        _diskReadsAhead = files.Length > 0 &&
            VolumeReadAhead.GetBytes(files[0].Stamp.Device) >= MinOwnReadAheadBytes;
        _files = new FileHashState[files.Length];
        _piecesV1 = new byte[files.Sum(file => PieceLength.CountPieces(file.Bytes, pieceLength)) * Sha1.Size];
        var v1 = _piecesV1.AsMemory();
        for (var i = 0; i < files.Length; i++)
        {
            var bytes = (int)PieceLength.CountPieces(files[i].Bytes, pieceLength) * Sha1.Size;
            _files[i] = new FileHashState(files[i], pieceLength, v1[..bytes], padded);
            v1 = v1[bytes..];
        }
        _unopened = new Queue<FileHashState>(_files.Where(file => !TryRestore(file)));
    }

    /// <summary>
    /// Whether each piece is read through its <see cref="Disk"/>, so that hashing fails with
    /// <see cref="VolumeNotRespondingException"/> if that hangs. Set for files in donated folders.
    /// </summary>
    public bool UsesDiskTimeouts { get; init; }

    /// <summary>
    /// For one file that is still being downloaded, blocks until a number of bytes at an offset have been written. The
    /// file's times are then allowed to change. Null for complete files.
    /// </summary>
    public Action<long, int>? WaitForBytes { get; init; }

    /// <inheritdoc cref="GrowingFile.ReadUnstored"/>
    public ByteSource? ReadUnstored { get; init; }

    /// <summary>SHA-1 of every piece.</summary>
    public ReadOnlyMemory<byte> PiecesV1 => _piecesV1;

    /// <summary>Number of bytes already hashed by an earlier run.</summary>
    public long ReusedBytes { get; private set; }

    /// <summary>Returns each file's Merkle root and piece layer (BEP 52).</summary>
    public IReadOnlyList<HashedFile> GetHashedFiles() => [.. _files.Select(file => file.ToHashedFile())];

    public IReadOnlyList<Hash256> GetSha256Hashes() => [.. _files.Select(file => file.Sha256)];

    public IEnumerable<(string Path, FileChecksum Checksum)> GetMismatches() =>
        _files.SelectMany(file => file.Mismatches.Select(checksum => (file.File.Path, checksum)));

    public IEnumerable<CachedFileHashes> GetJournalEntries() => _files.Select(file => file.ToJournalEntry());

    /// <exception cref="CommandException">A file has changed or is unreadable.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await using var stop = cancellation.Register(Stop).ConfigureAwait(false);
        try
        {
            await Task.WhenAll(Enumerable.Range(0, _workers).Select(_ => StartWorker())).ConfigureAwait(false);
        }
        finally
        {
            foreach (var file in _files) file.Dispose();
            while (_free.TryPop(out var piece)) ArrayPool<byte>.Shared.Return(piece.Memory);
            _journal?.Flush();
        }
        cancellation.ThrowIfCancellationRequested();
    }

    private bool TryRestore(FileHashState file)
    {
        if (_journal?.Find(file.File) is not { } saved || !file.TryRestore(saved))
            return file.File.IsPartial ? throw CreateChangedError(file, "has changed since its download") : false;
        _doneBytes = ReusedBytes += file.File.Bytes;
        return true;
    }

    // Dedicated threads, because workers block on disks and on each other, which pool threads should not.
    private Task StartWorker() => Task.Factory.StartNew(
        () =>
        {
            try
            {
                Work();
            }
            catch
            {
                Stop();
                throw;
            }
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Work()
    {
        using var hasher = new PieceHasher(_pieceLength);
        var block = new byte[Math.Min(BlockBytes, _pieceLength)];
        while (WaitForWork(out var file, out var piece))
        {
            if (file is null) HashPiece(piece!, hasher);
            else ReadNextPiece(file, piece, hasher, block);
        }
    }

    /// <summary>
    /// Waits for the next task; returns false when none is left. If only <paramref name="file"/> is set, the worker
    /// reads and hashes that file's next piece. If only <paramref name="piece"/> is set, it hashes that buffer. If both
    /// are set, it reads the next piece into the buffer for another worker to hash.
    /// </summary>
    private bool WaitForWork(out FileHashState? file, out PieceBuffer? piece)
    {
        lock (_lock)
        {
            while (true)
            {
                (file, piece) = (null, null);
                if (_stopped) return false;
                if (_idle.TryDequeue(out file) || TryOpen(out file))
                {
                    _reading++;
                    piece = TakeBuffer();
                    return true;
                }
                if (_pieces.TryDequeue(out piece)) return true;
                if (_open == 0) return false;
                Monitor.Wait(_lock);
            }
        }
    }

    private bool TryOpen(out FileHashState? file)
    {
        file = null;
        if (_open == MaxOpenFiles || !_unopened.TryDequeue(out file)) return false;
        _open++;
        return true;
    }

    /// <summary>
    /// Returns a buffer for handing a piece to another worker, or null if the other workers have enough to do or no
    /// buffer is available.
    /// </summary>
    private PieceBuffer? TakeBuffer()
    {
        var idle = _workers - _reading - _idle.Count - Math.Min(_unopened.Count, MaxOpenFiles - _open);
        if (_pieces.Count >= 2 * idle) return null;
        if (_free.TryPop(out var piece)) return piece;
        if (_buffers == _maxBuffers) return null;
        _buffers++;
        return new PieceBuffer(ArrayPool<byte>.Shared.Rent((int)_pieceLength));
    }

    private void ReadNextPiece(FileHashState file, PieceBuffer? piece, PieceHasher hasher, byte[] block)
    {
        var length = (int)Math.Min(_pieceLength, file.File.Bytes - file.NextPiece * _pieceLength);
        WaitForBytes?.Invoke(file.NextPiece * _pieceLength, length);
        try
        {
            if (UsesDiskTimeouts)
            {
                file.TargetPath ??= DiskFiles.FollowLinks(file.File.FullPath) ?? file.File.FullPath;
                DiskFiles.ReadResolved(file.TargetPath, Read);
            }
            else Read();
        }
        catch (FileNotFoundException)
        {
            throw CreateChangedError(file, "changed after the folder was scanned (it no longer exists)");
        }
        catch (Exception e) when (Disk.IsError(e) && e is not VolumeNotRespondingException)
        {
            throw new CommandException(ErrorCode.Unreadable, $"'{file.File.FullPath}' cannot be read: {e.Message}");
        }
        OnPieceRead(file, piece, length);

        void Read()
        {
            if (file.Handle is null) Open(file);
            if (length > 0) ReadPiece(file, piece, length, hasher, block);
            var atEnd = length == 0 || ++file.NextPiece * _pieceLength >= file.File.Bytes;
            if (atEnd) Close(file);
        }
    }

    private void Open(FileHashState file)
    {
        var handle = FileHasher.Open(file.File.FullPath);
        file.Start(handle);
        if (HasChanged(file, FileChangeStamp.Read(handle)))
            throw CreateChangedError(file, "changed after the folder was scanned");
        // Reading ahead in a hole would fill the page cache with zeros.
        if (ReadUnstored is not null) return;
        if (_diskReadsAhead) LinuxFileSyscalls.AdviseSequential(handle);
        else LinuxFileSyscalls.ReadAhead(handle, 0, Math.Max(ReadAheadBytes, _pieceLength));
    }

    private bool HasChanged(FileHashState file, FileChangeStamp? now) =>
        WaitForBytes is null ? now != file.File.Stamp : now?.Bytes != file.File.Bytes;

    private void ReadPiece(FileHashState file, PieceBuffer? piece, int length, PieceHasher hasher, byte[] block)
    {
        var offset = file.NextPiece * _pieceLength;
        piece?.Reset(file, file.NextPiece, length);
        // Let the disk read ahead while this thread hashes.
        if (!_diskReadsAhead && ReadUnstored is null)
            LinuxFileSyscalls.ReadAhead(file.Handle!, offset + Math.Max(ReadAheadBytes, _pieceLength), length);
        for (var done = 0; done < length;)
        {
            var wanted = Math.Min(block.Length, length - done);
            var target = piece is null ? block.AsSpan(0, wanted) : piece.Memory.AsSpan(done, wanted);
            for (var filled = 0; filled < wanted;)
            {
                var read = ReadUnstored?.Invoke(target[filled..], offset + done + filled) ?? 0;
                if (read == 0) read = RandomAccess.Read(file.Handle!, target[filled..], offset + done + filled);
                if (read == 0) throw CreateChangedError(file, "changed while it was being read (it became shorter)");
                filled += read;
            }
            file.AppendToFileHash(target);
            if (piece is null) hasher.Add(target);
            done += wanted;
        }
        if (piece is null && file.FinishPiece(file.NextPiece, hasher)) _journal?.Record(file.ToJournalEntry());
    }

    private void Close(FileHashState file)
    {
        if (HasChanged(file, FileChangeStamp.Read(file.Handle!))
            || HasChanged(file, FileChangeStamp.Read(file.File.FullPath)))
            throw CreateChangedError(file, "changed while it was being read");
        if (file.FinishFileHash()) _journal?.Record(file.ToJournalEntry());
    }

    private void OnPieceRead(FileHashState file, PieceBuffer? piece, int length)
    {
        lock (_lock)
        {
            _reading--;
            if (piece is not null && length > 0) _pieces.Enqueue(piece);
            else if (piece is not null) _free.Push(piece);
            if (file.IsRead) _open--;
            else _idle.Enqueue(file);
            _doneBytes += length;
            _progress?.Report(new FileHashProgress(_doneBytes, _totalBytes, file.File.Path));
            Monitor.PulseAll(_lock);
        }
    }

    private void HashPiece(PieceBuffer piece, PieceHasher hasher)
    {
        for (var done = 0; done < piece.Length; done += BlockBytes)
            hasher.Add(piece.Memory.AsSpan(done, Math.Min(BlockBytes, piece.Length - done)));
        if (piece.File.FinishPiece(piece.Index, hasher)) _journal?.Record(piece.File.ToJournalEntry());
        lock (_lock) _free.Push(piece);
    }

    private static CommandException CreateChangedError(FileHashState file, string change) => new(
        ErrorCode.Changed, $"'{file.File.FullPath}' {change}; wait until it stops changing, then add it again");

    private void Stop()
    {
        lock (_lock)
        {
            _stopped = true;
            Monitor.PulseAll(_lock);
        }
    }
}

/// <summary>One piece of a file in memory, read by one thread and waiting to be hashed by another.</summary>
internal sealed class PieceBuffer(byte[] memory)
{
    public byte[] Memory => memory;
    public FileHashState File { get; private set; } = null!;
    /// <summary>Index of the piece within its file.</summary>
    public int Index { get; private set; }
    public int Length { get; private set; }

    public void Reset(FileHashState file, int index, int length) => (File, Index, Length) = (file, index, length);
}
