using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>The file URLs and circuit breaker for one model at its download origin. Thread-safe.</summary>
internal sealed class ModelOriginState(
    WebSeedFiles served, OriginUrl origin, OriginThrottle server, RestrictedHttpClient client, Uri? onlyFile = null)
{
    private const int MaxVerifiers = 16;

    private readonly Dictionary<(int File, long Offset), StreamingPieceVerifier> _verifiers = [];

    public WebSeedFiles Served => served;

    public OriginUrl Origin => origin;

    public OriginThrottle Server => server;

    public RestrictedHttpClient Client => client;

    public OriginFileUrls Files { get; } = new(origin, file => served[file]) { OnlyFile = onlyFile };

    /// <summary>The circuit breaker for this model alone; <see cref="Server"/> has its own.</summary>
    public OriginCircuitBreaker Health { get; } = new();

    /// <inheritdoc cref="ListedWebSeed.MaxBackoffMs"/>
    public long MaxBackoffMs { get; init; } = long.MaxValue;

    /// <summary>
    /// Returns the piece verifier that an earlier request left at this file offset, or a new one. Null for a third
    /// party's torrent, which only the engine verifies.
    /// </summary>
    public StreamingPieceVerifier? TakeVerifier(int file, long offset)
    {
        if (served.Content?.Metainfo is not { } metainfo) return null;
        lock (_verifiers)
            return _verifiers.Remove((file, offset), out var known)
                ? known
                : new StreamingPieceVerifier(metainfo, metainfo.Files[file], offset);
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
