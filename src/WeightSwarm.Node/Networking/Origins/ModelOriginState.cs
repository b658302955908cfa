using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>The file URLs and circuit breaker for one model at its download origin. Thread-safe.</summary>
internal sealed class ModelOriginState(
    ModelContent metadata, OriginUrl origin, OriginThrottle server, RestrictedHttpClient client)
{
    private const int MaxVerifiers = 16;

    private readonly Dictionary<(int File, long Offset), StreamingPieceVerifier> _verifiers = [];
    private readonly Dictionary<string, int> _files =
        metadata.Metainfo.Files.Index().ToDictionary(file => file.Item.Path, file => file.Index);

    public string Name => metadata.Entry.Model;

    public Hash256 ModelId => metadata.Entry.ModelId;

    public OriginUrl Origin => origin;

    public OriginThrottle Server => server;

    public RestrictedHttpClient Client => client;

    public OriginFileUrls Files { get; } =
        new(origin, file => (metadata.Metainfo.Files[file].Path, metadata.Metainfo.Files[file].Bytes));

    /// <summary>The circuit breaker for this model alone; <see cref="Server"/> has its own.</summary>
    public OriginCircuitBreaker Health { get; } = new();

    /// <inheritdoc cref="SiteWebSeed.MaxBackoffMs"/>
    public long MaxBackoffMs { get; init; } = long.MaxValue;

    public MetainfoFileEntry GetFile(int file) => metadata.Metainfo.Files[file];

    /// <summary>
    /// Returns the index of the file for a path below the web seed; -1 if there is none. The path is the torrent's name
    /// followed by the file's path. For a single-file torrent libtorrent sends only the name, even if the file is in a
    /// folder of that name.
    /// </summary>
    public int FindFile(string path)
    {
        var name = metadata.Metainfo.Name;
        if (metadata.Metainfo.Files.Length == 1 && path == name) return 0;
        if (path.StartsWith(name + "/", StringComparison.Ordinal)) path = path[(name.Length + 1)..];
        return _files.GetValueOrDefault(path, -1);
    }

    /// <summary>Returns the piece verifier that an earlier request left at this file offset, or a new one.</summary>
    public StreamingPieceVerifier TakeVerifier(int file, long offset)
    {
        lock (_verifiers)
            return _verifiers.Remove((file, offset), out var known)
                ? known
                : new StreamingPieceVerifier(metadata.Metainfo, GetFile(file), offset);
    }

    /// <summary>
    /// Keeps the hash state of a partly downloaded piece, so that the request for the following bytes can continue it.
    /// This is needed because the torrent engine's requests can end within a piece.
    /// </summary>
    public void ReturnVerifier(int file, StreamingPieceVerifier verifier)
    {
        lock (_verifiers)
        {
            if (_verifiers.Count >= MaxVerifiers)
            {
                foreach (var old in _verifiers.Values) old.Dispose();
                _verifiers.Clear();
            }
            if (_verifiers.Remove((file, verifier.Offset), out var same)) same.Dispose();
            _verifiers[(file, verifier.Offset)] = verifier;
        }
    }
}
