using System.Buffers;
using System.Collections.Concurrent;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Store;

/// <summary>The outcome of reading a manifest or .torrent file from the content-addressed store.</summary>
public enum StoredFileReadOutcome
{
    /// <summary>The content is present and matches its hash.</summary>
    Found,
    /// <summary>No file has this hash.</summary>
    Absent,
    /// <summary>The content did not match its hash. The file was quarantined and is now absent.</summary>
    Quarantined,
    /// <summary>The file could not be read and was left in place.</summary>
    Unreadable,
}

/// <summary>The result of reading by hash: the bytes (null unless found) and an error for the log, if any.</summary>
public sealed record StoredFileReadResult(StoredFileReadOutcome Outcome, byte[]? Bytes, string Detail)
{
    /// <summary>Why the file was <see cref="StoredFileReadOutcome.Unreadable"/>; otherwise null.</summary>
    internal Exception? Error { get; init; }
}

/// <summary>
/// Stores manifests, .torrent files, proofs and attached files by SHA-256, as content/HH/HASH under the state folder.
/// Files are written atomically and hashed on every read, so nothing unverified is served. Every lookup of a lost
/// file tries the <see cref="Fallback"/>, and may then wait for a donated disk. Thread-safe.
/// </summary>
public sealed class ContentAddressedStore
{
    private const UnixFileMode FileMode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private readonly string _state;
    private readonly string _content;
    private readonly string _quarantine;
    // Left in place, because the error may pass, but not counted as stored.
    private readonly ConcurrentDictionary<Hash256, bool> _unreadable = [];

    internal ContentAddressedStore(string stateFolder)
    {
        Metainfos = new StoredMetainfoCache(this);
        Attachments = new AttachmentIndex(this);
        _state = stateFolder;
        _content = Path.Combine(stateFolder, "content");
        _quarantine = Path.Combine(stateFolder, "quarantine");
        Directory.CreateDirectory(_content);
        foreach (var folder in Directory.EnumerateDirectories(_content))
            foreach (var leftover in Directory.GetFiles(folder, ".*" + AtomicFile.TemporarySuffix))
                File.Delete(leftover);
    }

    /// <summary>
    /// Raised when a file is newly stored, deleted or found to be lost, on the thread that did so. Handlers must not
    /// block.
    /// </summary>
    public event Action<Hash256>? Changed;

    /// <summary>Raised by <see cref="PutAttached"/>, even for a file that is stored. Handlers must not block.</summary>
    internal event Action<Hash256>? Attaching;

    /// <summary>The folder that holds the files.</summary>
    public string Folder => _content;

    /// <summary>Supplies missing and damaged files; null outside the daemon.</summary>
    internal IContentFallback? Fallback { get; set; }

    /// <summary>The parsed form of the .torrent files in this store.</summary>
    internal StoredMetainfoCache Metainfos { get; }

    /// <summary>The attached commits whose files are in this store.</summary>
    public AttachmentIndex Attachments { get; }

    /// <summary>Checks that more metadata leaves 1 GiB of a folder's disk free, or 2% of a small one.</summary>
    /// <exception cref="CommandException">It does not. The message names the <paramref name="purpose"/>.</exception>
    public static void RequireSpace(string folder, long bytes, string purpose)
    {
        var (total, free) = Posix.GetSpace(folder);
        if (free - bytes < Math.Min(1L << 30, total / 50))
            throw new CommandException(
                ErrorCode.NoSpace,
                $"the disk of '{folder}' has only {ByteSize.Format(free)} free for {purpose}; free some space");
    }

    /// <summary>Stores a file of an attached commit, which must not fill the disk, and returns its hash.</summary>
    /// <exception cref="CommandException">The disk is nearly full.</exception>
    public Hash256 PutAttached(ReadOnlySpan<byte> bytes)
    {
        RequireSpaceForAttached(bytes.Length);
        Attaching?.Invoke(Hash256.Compute(bytes));
        return Put(bytes);
    }

    internal void RequireSpaceForAttached(long bytes) => RequireSpace(_content, bytes, "the small files of commits");

    /// <summary>Verifies content without holding it in memory, and opens it; null if it is absent or damaged.</summary>
    public FileStream? Open(Hash256 hash) => IsIntact(hash) || TryRecover(hash) ? File.OpenRead(GetPath(hash)) : null;

    /// <summary>Hashes the stored file itself, without the fallback. A damaged one is quarantined.</summary>
    internal bool IsIntact(Hash256 hash)
    {
        var isIntact = GetStoredSize(hash) is { } bytes && BoundedFileReader.HasHash(GetPath(hash), bytes, hash);
        // The second read tells damage from an error.
        return isIntact || ReadStored(hash).Outcome == StoredFileReadOutcome.Found;
    }

    /// <summary>Tries the fallback even if it has failed before, and reports a file that stays lost.</summary>
    internal bool TryRepair(Hash256 hash)
    {
        Fallback?.Retry(hash);
        if (TryRecover(hash)) return true;
        Changed?.Invoke(hash);
        return false;
    }

    /// <summary>Stores the bytes durably and returns their hash. Idempotent.</summary>
    /// <exception cref="IOException">The disk is full or faulty.</exception>
    public Hash256 Put(ReadOnlySpan<byte> bytes)
    {
        var hash = Hash256.Compute(bytes);
        var path = GetPath(hash);
        if (IsIntact(hash)) return hash;
        var folder = Path.GetDirectoryName(path)!;
        if (!Directory.Exists(folder))
        {
            Directory.CreateDirectory(folder);
            FileFlusher.FlushFolder(_content);
        }
        AtomicFile.Write(path, bytes, FileMode0640, replace: true);
        _unreadable.TryRemove(hash, out _);
        Changed?.Invoke(hash);
        return hash;
    }

    /// <summary>Whether a file is stored or quarantined, in any condition.</summary>
    internal bool HasAnyCopy(Hash256 hash) => ListCopies(hash).Any();

    /// <summary>Deletes a file and its quarantined copies. A power cut may undo that.</summary>
    /// <exception cref="IOException">The disk is faulty.</exception>
    internal void Delete(Hash256 hash)
    {
        foreach (var path in ListCopies(hash)) File.Delete(path);
        _unreadable.TryRemove(hash, out _);
        Changed?.Invoke(hash);
    }

    /// <summary>Reads and verifies the content with the given hash.</summary>
    public StoredFileReadResult Read(Hash256 hash)
    {
        var read = ReadStored(hash);
        return read.Bytes is null && Fallback?.Recover(hash, needsFile: false) is { } bytes
            ? new StoredFileReadResult(StoredFileReadOutcome.Found, bytes, "") : read;
    }

    /// <summary>
    /// Reads verified content into a pooled buffer and calls <paramref name="use"/>, which must not keep the buffer.
    /// Returns null on any failure; <see cref="Read"/> gives the reason.
    /// </summary>
    internal T? Use<T>(Hash256 hash, Func<ReadOnlyMemory<byte>, T?> use) where T : class
    {
        if (GetSize(hash) is not ({ } size and <= int.MaxValue)) return null;
        var buffer = ArrayPool<byte>.Shared.Rent((int)size);
        try
        {
            using var file = File.OpenHandle(GetPath(hash));
            var bytes = buffer.AsMemory(0, RandomAccess.Read(file, buffer.AsSpan(0, (int)size), 0));
            return Hash256.Compute(bytes.Span) == hash ? use(bytes) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Returns the stored size in bytes without verifying the content, or null if it is absent.</summary>
    public long? GetSize(Hash256 hash) => GetStoredSize(hash) ?? (TryRecover(hash) ? GetStoredSize(hash) : null);

    /// <summary>As <see cref="GetSize"/>, without the fallback.</summary>
    internal long? GetStoredSize(Hash256 hash) =>
        !_unreadable.ContainsKey(hash) && FileMetadata.Read(GetPath(hash)) is { Kind: FileKind.File } metadata
            ? metadata.Bytes : null;

    /// <summary>Lists all stored hashes in ascending order, without verifying the content.</summary>
    public IReadOnlyList<Hash256> List()
    {
        var hashes = new List<Hash256>();
        foreach (var path in Directory.EnumerateFiles(_content, "*", SearchOption.AllDirectories))
            if (Hash256.TryParseHex(Path.GetFileName(path), out var hash))
                hashes.Add(hash);
        hashes.Sort();
        return hashes;
    }

    /// <summary>Returns the path of a .torrent's <see cref="InfoHashCacheFile"/>.</summary>
    internal string GetInfoHashPath(Hash256 hash) => GetPath(hash) + ".ids";

    internal string GetPath(Hash256 hash) => Path.Combine(_state, GetRelativePath(hash));

    /// <summary>Returns the path within the state folder at which the content with a hash is stored.</summary>
    internal static string GetRelativePath(Hash256 hash)
    {
        var name = hash.ToString();
        return Path.Combine("content", name[..2], name);
    }

    private IEnumerable<string> ListCopies(Hash256 hash) =>
        (Directory.Exists(_quarantine) ? Directory.GetFiles(_quarantine, $"{hash}-*") : [])
        .Append(GetPath(hash)).Where(File.Exists);

    private bool TryRecover(Hash256 hash) =>
        Fallback?.Recover(hash, needsFile: true) is not null && GetStoredSize(hash) is not null;

    private StoredFileReadResult ReadStored(Hash256 hash)
    {
        var path = GetPath(hash);
        try
        {
            var bytes = File.ReadAllBytes(path);
            if (Hash256.Compute(bytes) != hash) return Quarantine(hash, path);
            if (_unreadable.TryRemove(hash, out _)) Changed?.Invoke(hash);
            return new StoredFileReadResult(StoredFileReadOutcome.Found, bytes, "");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return new StoredFileReadResult(StoredFileReadOutcome.Absent, null, "");
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            if (Disk.Classify(e) != DiskError.TooManyOpenFiles && _unreadable.TryAdd(hash, true)) Changed?.Invoke(hash);
            return new(StoredFileReadOutcome.Unreadable, null, $"{path}: {e.Message}") { Error = e };
        }
    }

    private StoredFileReadResult Quarantine(Hash256 hash, string path)
    {
        Directory.CreateDirectory(_quarantine);
        var quarantinePath = Path.Combine(_quarantine, $"{hash}-{Guid.NewGuid():N}");
        try
        {
            File.Move(path, quarantinePath);
        }
        catch (FileNotFoundException)
        {
            // Another reader has already quarantined the file.
            return new StoredFileReadResult(StoredFileReadOutcome.Absent, null, "");
        }
        Changed?.Invoke(hash);
        return new StoredFileReadResult(
            StoredFileReadOutcome.Quarantined, null,
            $"{path} did not match its hash and was moved to {quarantinePath}");
    }
}
