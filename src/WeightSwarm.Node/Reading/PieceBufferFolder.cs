using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Reading;

/// <summary>
/// The sparse files in the state folder to which a <see cref="PieceBuffer"/> downloads. A model of any size uses at
/// most 512 MiB, and at most a quarter of the free space. Pieces may be read on any thread.
/// </summary>
internal sealed class PieceBufferFolder(
    ModelContent content, StateFolder state, IVolumeInspector volumes, BorrowedSpace borrowed) : IDisposable
{
    private const long MaxBytes = 512L << 20, FreeSpaceDivisor = 4;

    private readonly HashSet<int> _usedFiles = [];
    private readonly Lazy<bool> _canPunchHoles = new(() => volumes.CanPunchHoles(GetParentFolder(state)));

    /// <summary>The engine's save folder.</summary>
    public string Path { get; } = System.IO.Path.Combine(GetParentFolder(state), Guid.NewGuid().ToString("N"));

    private LocalPieceSource Files => field ??= new(
        System.IO.Path.Combine(Path, content.Metainfo.Name), ModelDiskLayout.CreateWhole(content.Metainfo));

    /// <summary>Returns the parent folder of all buffers. It may have leftovers from a killed daemon.</summary>
    public static string GetParentFolder(StateFolder state) =>
        System.IO.Path.Combine(state.FolderPath, "restore-buffers");

    /// <summary>Returns how many pieces fit now, at least 1, and borrows the space for them.</summary>
    /// <param name="buffered">The number of pieces that are in the files.</param>
    /// <param name="needed">The pieces that the reads still need.</param>
    /// <exception cref="CommandException">The state folder's volume is too full.</exception>
    public int Reserve(int buffered, IEnumerable<int> needed)
    {
        var (length, volume) = (content.Metainfo.PieceLength, volumes.GetVolume(state.FolderPath));
        var free = (volume?.FreeBytes ?? 0) + buffered * length;
        var bytes = Math.Min(MaxBytes, free / FreeSpaceDivisor);
        if (volume is null || bytes < length)
            throw new CommandException(
                ErrorCode.NoSpace,
                $"the daemon needs {ByteSize.Format(FreeSpaceDivisor * length)} free in {state.FolderPath} to " +
                $"download {content.Entry.Model}, but has {ByteSize.Format(free)}; free some space there and try " +
                "again");
        Directory.CreateDirectory(Path);
        _usedFiles.UnionWith(needed.Select(content.Metainfo.GetFileIndex));
        var fileBytes = _usedFiles.Sum(index => content.Metainfo.Files[index].Bytes);
        // Without hole punching, dropped pieces stay on disk, and the gaps between them may be allocated too.
        var needsWholeFiles = fileBytes > bytes && !_canPunchHoles.Value;
        if (needsWholeFiles) RequireSpaceFor(fileBytes, volume.FreeBytes);
        borrowed.Set(this, volume.Device, needsWholeFiles ? fileBytes : bytes);
        return (int)(bytes / length);
    }

    /// <summary>Reads a piece into a buffer of exactly its size; false if it is absent or fails verification.</summary>
    public bool TryRead(int piece, Memory<byte> bytes, bool verify) =>
        verify ? Files.TryRead(content.Metainfo, piece, bytes) : Files.TryReadUnverified(piece, bytes);

    /// <summary>Frees the space of a piece.</summary>
    public void Drop(int piece)
    {
        var (path, offset) = Files.Locate(piece);
        _ = Posix.PunchHole(path, offset, content.Metainfo.PieceLength);
    }

    /// <summary>Describes a fault of the files; <paramref name="cause"/> is the system's message.</summary>
    public CommandException CreateError(string cause, bool isNoSpace) => new(
        isNoSpace ? ErrorCode.NoSpace : ErrorCode.Disk,
        $"{content.Entry.Model} cannot be downloaded through {GetParentFolder(state)}: {cause}; " +
        $"{(isNoSpace ? "free some space there" : "check its volume")} and try again");

    public void Dispose()
    {
        try
        {
            if (Directory.Exists(Path)) Directory.Delete(Path, recursive: true);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The next start of the daemon removes the rest.
        }
        borrowed.Remove(this);
    }

    private void RequireSpaceFor(long bytes, long free)
    {
        var written = Directory.EnumerateFiles(Path, "*", SearchOption.AllDirectories)
            .Sum(file => FileMetadata.Read(file)?.AllocatedBytes ?? 0);
        if (bytes <= (free + written) / FreeSpaceDivisor) return;
        throw new CommandException(
            ErrorCode.NoSpace,
            $"the file system of {state.FolderPath} cannot punch holes in files, so the daemon needs " +
            $"{ByteSize.Format(FreeSpaceDivisor * bytes)} free there to buffer {content.Entry.Model}; restore " +
            "fewer files at a time with --files, or into a folder of the daemon's user, where the daemon writes them " +
            "directly");
    }
}
