using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Holds downloaded pieces on disk until the daemon has sent them to the CLI. The torrent engine writes a window of
/// pieces to sparse files in the state folder, and each piece is deallocated once sent. A model of any size therefore
/// uses at most 512 MiB, and at most a quarter of the free space.
/// </summary>
internal sealed class DownloadedPieceBuffer : IDisposable
{
    /// <summary>
    /// Torrent engine settings for a buffered restore. Uploads are disabled, because pieces are deleted without the
    /// engine's knowledge once sent to the CLI. Peers stay connected between batches of pieces, because reconnecting
    /// takes up to 30 seconds.
    /// </summary>
    public static readonly ImmutableArray<string> EngineSettings =
        ["unchoke_slots_limit=0", "allowed_fast_set_size=0", "close_redundant_connections=0"];

    private const long MaxBytes = 512L << 20, FreeSpaceDivisor = 4;

    // An origin gets one request for each run of pieces.
    private const long RunBytes = 16 << 20, MinRuns = 8;

    // About once a second, because the check runs on the protocol state machine's thread.
    private const int FillsPerSourceCheck = 20;

    private readonly ModelContent _content;
    private readonly PieceSender _sender;
    private readonly Func<CancellationToken, Task<SliceSet>> _findSourceless;
    private readonly PieceDownloadWindow _window;
    private readonly LocalPieceSource _files;
    private readonly byte[] _piece;
    private readonly string _folder;
    private SliceSet _sourceless = SliceSet.Empty;
    private long _fills;

    /// <exception cref="CommandException">The state folder's volume is too full.</exception>
    public DownloadedPieceBuffer(
        ModelContent content, PieceSender sender, StateFolder state, IVolumeInspector volumes,
        Func<CancellationToken, Task<SliceSet>> findSourceless)
    {
        var (length, free) = (content.Metainfo.PieceLength, volumes.GetVolume(state.FolderPath)?.FreeBytes ?? 0);
        var capacity = Math.Min(MaxBytes, free / FreeSpaceDivisor) / length;
        if (capacity == 0)
            throw new CommandException(
                ErrorCode.NoSpace,
                $"the daemon needs {ByteSize.Format(FreeSpaceDivisor * length)} free in {state.FolderPath} to " +
                $"download {content.Entry.Model}, but has {ByteSize.Format(free)}; free some space there and run the " +
                "same command again");
        var run = Math.Max(1, Math.Min(RunBytes / length, capacity / MinRuns));
        (_content, _sender, _findSourceless, _piece) = (content, sender, findSourceless, new byte[length]);
        _window = new PieceDownloadWindow(sender.Missing, content.Entry.PiecesPerSlice, (int)capacity, (int)run);
        _folder = Path.Combine(GetParentFolder(state), Guid.NewGuid().ToString("N"));
        Staging = RestoreStagingFolder.Open(content.Entry, _folder);
        _files = new LocalPieceSource(
            Path.Combine(Staging.Files, content.Metainfo.Name), ModelDiskLayout.CreateWhole(content.Metainfo));
        // Without hole punching, sent pieces stay on disk, and the gaps between them may be allocated too.
        var needed = sender.Missing.Select(content.Metainfo.GetFileIndex).Distinct()
            .Sum(index => content.Metainfo.Files[index].Bytes);
        if (needed <= free / FreeSpaceDivisor || SparseFiles.CanPunchIn(_folder)) return;
        Dispose();
        throw new CommandException(
            ErrorCode.NoSpace,
            $"the file system of {state.FolderPath} cannot punch holes in files, so the daemon needs " +
            $"{ByteSize.Format(FreeSpaceDivisor * needed)} free there to buffer {content.Entry.Model}; restore " +
            "fewer files at a time with --files, or into a folder of the daemon's user, where the daemon writes them " +
            "directly");
    }

    /// <summary>The temporary folder to which the torrent engine writes downloaded pieces.</summary>
    public RestoreStagingFolder Staging { get; }

    public bool IsComplete => _sender.Missing.Count == 0;

    /// <summary>The number of bytes sent to the CLI so far.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Returns the parent folder of all restore buffers. It may have leftovers from a killed daemon.</summary>
    public static string GetParentFolder(StateFolder state) => Path.Combine(state.FolderPath, "restore-buffers");

    /// <summary>Selects the next pieces to download. Returns each piece's priority: 1 if selected, else 0.</summary>
    public async Task<byte[]> FillWindowAsync(CancellationToken cancellation)
    {
        if (_fills++ % FillsPerSourceCheck == 0) _sourceless = await _findSourceless(cancellation);
        _window.Fill(_sourceless);
        var priorities = new byte[_content.Metainfo.Pieces];
        foreach (var piece in _window.Active) priorities[piece] = 1;
        return priorities;
    }

    /// <summary>Sends the downloaded pieces to the CLI, and has the torrent engine fetch the next ones.</summary>
    /// <exception cref="CommandException">The state folder's disk is faulty.</exception>
    public async Task ForwardAsync(ITorrentEngine engine, TorrentStatus status, CancellationToken cancellation)
    {
        await _sender.ReportAsync(status.Peers, status.DownloadBytesPerSecond, cancellation);
        var before = _window.Active.ToHashSet();
        var verified = await engine.GetPiecesAsync(status.Key, cancellation);
        var arrived = before.Where(piece => verified?[piece] == true).ToList();
        if (arrived.Count > 0 && !await TryFlushAsync(engine, status.Key, cancellation)) return;
        foreach (var piece in arrived) await ForwardAsync(piece, cancellation);
        var priorities = await FillWindowAsync(cancellation);
        if (!before.SetEquals(_window.Active))
            await engine.SetPiecePrioritiesAsync(status.Key, priorities, cancellation);
    }

    public void Dispose()
    {
        Staging.Dispose();
        if (Directory.Exists(_folder)) Directory.Delete(_folder, recursive: true);
    }

    private static async Task<bool> TryFlushAsync(ITorrentEngine engine, string key, CancellationToken cancellation)
    {
        try
        {
            await engine.FlushAsync(key, cancellation);
            return true;
        }
        catch (TorrentEngineException)
        {
            // A file error occurred, which the engine's next status reports.
            return false;
        }
    }

    private async Task ForwardAsync(int piece, CancellationToken cancellation)
    {
        var metainfo = _content.Metainfo;
        var bytes = _piece.AsMemory(0, (int)metainfo.GetPieceBytes(piece));
        var (path, offset) = _files.Locate(piece);
        if (!_files.TryRead(metainfo, piece, bytes))
            throw new CommandException(
                ErrorCode.Disk,
                $"{_content.Entry.Model}: {path} failed verification after writing; check its volume and run " +
                "the same command again");
        await _sender.SendAsync(piece, bytes, cancellation);
        _ = Posix.PunchHole(path, offset, metainfo.PieceLength);
        _window.Complete(piece);
        SentBytes += bytes.Length;
    }
}
