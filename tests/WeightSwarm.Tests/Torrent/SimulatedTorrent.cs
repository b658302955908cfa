using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>
/// One torrent of one simulated engine: real files, real hashes, no network. Guarded by the swarm's lock.
/// </summary>
internal sealed class SimulatedTorrent
{
    private readonly TorrentSpec _spec;
    private readonly Action<TorrentEvent> _publish;
    private readonly HashSet<int> _announced = [];
    private bool _finished;

    public SimulatedTorrent(SimulatedMetainfo metainfo, TorrentSpec spec, Action<TorrentEvent> publish)
    {
        Metainfo = metainfo;
        _spec = spec;
        _publish = publish;
        Have = new bool[metainfo.Pieces];
        Priorities = spec.PiecePriorities.IsEmpty
            ? [.. Enumerable.Repeat((byte)4, metainfo.Pieces)]
            : spec.PiecePriorities.ToArray();
    }

    public SimulatedMetainfo Metainfo { get; }
    public string Key => Metainfo.Key;
    public bool ReadOnly => _spec.ReadOnly;
    public bool[] Have { get; private set; }
    public byte[] Priorities { get; set; }
    public string Error { get; private set; } = "";
    public long Downloaded { get; private set; }
    public long Uploaded { get; private set; }
    public HashSet<(int Peer, int Piece)> Rejected { get; } = [];

    public void Start()
    {
        if (!ReadOnly)
            foreach (var file in Metainfo.Files.Where(static file => file.Length == 0))
                OpenForWriting(GetPath(file)).Dispose();
        var trusted = GetTrustedPieces();
        if (trusted is not null && AreAllOnDisk(trusted))
            Have = trusted;
        else
            HashAll();
        EndCheck();
    }

    /// <summary>Returns the pieces to request, most urgent first.</summary>
    public IEnumerable<int> GetMissingPieces() => ReadOnly || Error.Length > 0
        ? []
        : Enumerable.Range(0, Metainfo.Pieces).Where(piece => !Have[piece] && Priorities[piece] > 0)
            .OrderByDescending(piece => Priorities[piece]);

    /// <summary>Reads a piece. If a file cannot be read, stops the torrent and returns null.</summary>
    public byte[]? Serve(int piece)
    {
        var bytes = Read(piece, out var broken, out var message);
        if (broken is not null)
            Stop(broken, message);
        else
            Uploaded += Metainfo.GetPayloadBytes(piece);
        return broken is null ? bytes : null;
    }

    public void Receive(int peer, int piece, byte[] bytes)
    {
        Downloaded += Metainfo.GetPayloadBytes(piece);
        if (!Metainfo.MatchesHash(piece, bytes))
        {
            Rejected.Add((peer, piece));
            _publish(new PieceHashFailed(Key, piece));
            return;
        }
        if (!TryWrite(piece, bytes))
            return;
        Have[piece] = true;
        if (_announced.Add(piece))
            _publish(new PieceVerified(Key, piece));
        CheckFinished();
    }

    public void CheckFinished()
    {
        var missing = Enumerable.Range(0, Metainfo.Pieces).Any(piece => !Have[piece] && Priorities[piece] > 0);
        if (!missing && !_finished)
            _publish(new TorrentFinished(Key));
        _finished = !missing;
    }

    public TorrentStatus GetStatus(int peers)
    {
        var wanted = Enumerable.Range(0, Metainfo.Pieces).Where(piece => Priorities[piece] > 0).ToList();
        var state = Error.Length > 0 ? TorrentState.Error
            : Have.All(static present => present) ? TorrentState.Seeding
            : wanted.All(piece => Have[piece]) ? TorrentState.Finished : TorrentState.Downloading;
        return new TorrentStatus(
            Key, state, Error, peers, 0, wanted.Sum(piece => (long)Metainfo.GetPayloadBytes(piece)),
            wanted.Where(piece => Have[piece]).Sum(piece => (long)Metainfo.GetPayloadBytes(piece)), Downloaded,
            Uploaded);
    }

    private bool[]? GetTrustedPieces() => _spec.VerifiedPieces.Count > 0 ? [.. _spec.VerifiedPieces] : null;

    private bool AreAllOnDisk(bool[] pieces) => Enumerable.Range(0, Metainfo.Pieces).Where(piece => pieces[piece])
        .All(piece => Metainfo.GetRanges(piece).All(part => part.File.Pad
            || (new FileInfo(GetPath(part.File, piece)) is { Exists: true } file
            && file.Length >= part.Offset + part.Length)));

    private void HashAll()
    {
        for (var piece = 0; piece < Metainfo.Pieces; piece++)
        {
            var bytes = Read(piece, out var broken, out _);
            Have[piece] = broken is null && Metainfo.MatchesHash(piece, bytes);
        }
    }

    private void EndCheck()
    {
        for (var piece = 0; piece < Metainfo.Pieces; piece++)
            if (Have[piece] && _announced.Add(piece))
                _publish(new PieceVerified(Key, piece));
        _publish(new TorrentChecked(Key));
        _finished = false;
        CheckFinished();
    }

    private byte[] Read(int piece, out string? broken, out string message)
    {
        var bytes = new List<byte>();
        (broken, message) = (null, "");
        foreach (var (file, offset, length) in Metainfo.GetRanges(piece))
        {
            var part = new byte[length];
            try
            {
                if (!file.Pad)
                    ReadPart(GetPath(file, piece), offset, part);
            }
            catch (IOException error)
            {
                (broken, message) = (GetPath(file), error.Message);
            }
            bytes.AddRange(part);
        }
        return [.. bytes];
    }

    private static void ReadPart(string path, long offset, byte[] part)
    {
        using var open = File.OpenRead(path);
        open.Position = offset;
        open.ReadExactly(part);
    }

    private bool TryWrite(int piece, byte[] bytes)
    {
        var at = 0;
        foreach (var (file, offset, length) in Metainfo.GetRanges(piece))
        {
            at += length;
            if (file.Pad)
                continue;
            try
            {
                using var open = OpenForWriting(GetPath(file, piece));
                open.SetLength(file.Length);
                open.Position = offset;
                open.Write(bytes, at - length, length);
            }
            catch (IOException error)
            {
                Stop(GetPath(file), error.Message);
                return false;
            }
        }
        return true;
    }

    private static FileStream OpenForWriting(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return SharedFile.OpenWrite(path);
    }

    private void Stop(string file, string message)
    {
        Error = $"{file}: {message}";
        _publish(new TorrentFileError(Key, file, message, NoSpace: false));
    }

    private string GetPath(SimulatedFile file) => Path.Combine(_spec.SaveFolder, file.Path);

    private string GetPath(SimulatedFile file, int piece) => _spec.Folders.Count == 0 ? GetPath(file)
        : Path.Combine(_spec.Folders[_spec.PieceFolders.Span[piece]].Path, file.Path);
}
