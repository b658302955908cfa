using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>Creates engines with injected disk faults.</summary>
internal sealed class FaultyEngineFactory(Faults faults) : ITorrentEngineFactory
{
    public ITorrentEngine Create(TorrentEngineOptions options) =>
        new FaultyEngine(new LibtorrentEngineFactory().Create(options), faults);
}

/// <summary>
/// Wraps the real engine and injects disk faults. As the engine contract requires, a failed write is reported once and
/// stops the torrent until it is added again. The real engine is never asked for the piece, because the daemon's folder
/// scan would find it on disk and keep it.
/// </summary>
internal sealed class FaultyEngine(ITorrentEngine engine, Faults faults) : ITorrentEngine
{
    private readonly ConcurrentDictionary<string, AddedTorrent> _torrents = new();
    private readonly ConcurrentDictionary<string, bool> _stopped = new();

    private sealed record AddedTorrent(Metainfo Metainfo, string Folder, long Addition);

    public int ListenPort => engine.ListenPort;

    public async IAsyncEnumerable<TorrentEvent> ReadEventsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var all = Channel.CreateUnbounded<TorrentEvent>();
        faults.InjectEvent = torrentEvent => all.Writer.TryWrite(torrentEvent);
        var reading = PumpAsync(all.Writer, cancellation);
        await foreach (var torrentEvent in all.Reader.ReadAllAsync(cancellation)) yield return torrentEvent;
        await reading;
    }

    private async Task PumpAsync(ChannelWriter<TorrentEvent> all, CancellationToken cancellation)
    {
        try
        {
            await foreach (var torrentEvent in engine.ReadEventsAsync(cancellation))
                await all.WriteAsync(torrentEvent, cancellation);
        }
        finally
        {
            all.Complete();
        }
    }

    public async Task<string> AddAsync(TorrentSpec spec, CancellationToken cancellation)
    {
        var torrent = new AddedTorrent(
            Metainfo.Parse(spec.ReadMetainfo()).Metainfo!, spec.SaveFolder, spec.AdditionId);
        var fault = faults.Write;
        var failed = fault == WriteFault.None ? null : FindMissingPiece(spec.PiecePriorities, spec.VerifiedPieces);
        var key = await engine.AddAsync(
            failed is null ? spec : spec with { PiecePriorities = new byte[spec.PiecePriorities.Length] },
            cancellation);
        _torrents[key] = torrent;
        if (failed is { } piece) FailWrite(key, piece, fault);
        return key;
    }

    public Task RemoveAsync(string key, CancellationToken cancellation)
    {
        _torrents.TryRemove(key, out _);
        _stopped.TryRemove(key, out _);
        return engine.RemoveAsync(key, cancellation);
    }

    public Task FlushAsync(string key, CancellationToken cancellation)
    {
        if (_stopped.ContainsKey(key)) throw new TorrentEngineException($"a file error stopped the torrent {key}");
        if (faults.Flush is not { } fault) return engine.FlushAsync(key, cancellation);
        faults.CountFlush();
        throw fault();
    }

    public async Task SetPiecePrioritiesAsync(
        string key, ReadOnlyMemory<byte> priorities, CancellationToken cancellation)
    {
        if (_stopped.ContainsKey(key)) return;
        if (faults.Write is not WriteFault.None and var fault
            && await engine.GetPiecesAsync(key, cancellation) is { } present
            && FindMissingPiece(priorities, present) is { } piece) FailWrite(key, piece, fault);
        else await engine.SetPiecePrioritiesAsync(key, priorities, cancellation);
    }

    public Task ConnectPeerAsync(string key, IPEndPoint peer, CancellationToken cancellation) =>
        engine.ConnectPeerAsync(key, peer, cancellation);

    public Task<IReadOnlyList<TorrentPeer>?> GetPeersAsync(string key, CancellationToken cancellation) =>
        engine.GetPeersAsync(key, cancellation);

    public Task AddWebSeedAsync(string key, Uri url, CancellationToken cancellation) =>
        engine.AddWebSeedAsync(key, url, cancellation);

    public Task RemoveWebSeedAsync(string key, Uri url, CancellationToken cancellation) =>
        engine.RemoveWebSeedAsync(key, url, cancellation);

    public Task<TorrentStatus?> GetStatusAsync(string key, CancellationToken cancellation) =>
        engine.GetStatusAsync(key, cancellation);

    public async Task<bool[]?> GetPiecesAsync(string key, CancellationToken cancellation)
    {
        var pieces = await engine.GetPiecesAsync(key, cancellation);
        return pieces is not null && key == faults.Checking ? new bool[pieces.Length] : pieces;
    }

    public Task SetMembersAsync(IReadOnlyCollection<AddressRange> members, CancellationToken cancellation) =>
        engine.SetMembersAsync(members, cancellation);

    public Task LimitOutsidersAsync(int? bytesPerSecond, CancellationToken cancellation) =>
        engine.LimitOutsidersAsync(bytesPerSecond, cancellation);

    public UploadedPayload GetUploaded() => engine.GetUploaded();

    public Task SetLimitsAsync(
        int uploadBytesPerSecond, int downloadBytesPerSecond, CancellationToken cancellation) =>
        engine.SetLimitsAsync(uploadBytesPerSecond, downloadBytesPerSecond, cancellation);

    public Task SetPausedAsync(bool isPaused, CancellationToken cancellation) =>
        engine.SetPausedAsync(isPaused, cancellation);

    public Task<IReadOnlyDictionary<string, long>> GetCountersAsync(CancellationToken cancellation) =>
        engine.GetCountersAsync(cancellation);

    public Task AnnounceAsync(string key, CancellationToken cancellation) => engine.AnnounceAsync(key, cancellation);

    public Task OfferPeersAsync(string key, IReadOnlyList<IPEndPoint> peers, CancellationToken cancellation) =>
        engine.OfferPeersAsync(key, peers, cancellation);

    public Task<IPEndPoint[]> ListDhtNodesAsync(CancellationToken cancellation) =>
        engine.ListDhtNodesAsync(cancellation);

    public Task<byte[]?> QueryDhtAsync(
        IPEndPoint node, ReadOnlyMemory<byte> query, IPAddress? from, CancellationToken cancellation) =>
        engine.QueryDhtAsync(node, query, from, cancellation);

    public Task LimitDhtUploadAsync(long bytesPerSecond, CancellationToken cancellation) =>
        engine.LimitDhtUploadAsync(bytesPerSecond, cancellation);

    public Task AddDhtNodeAsync(IPEndPoint node, CancellationToken cancellation) =>
        engine.AddDhtNodeAsync(node, cancellation);

    public Task<byte[]> SaveStateAsync(CancellationToken cancellation) => engine.SaveStateAsync(cancellation);

    public IPAddress? PublicAddress => engine.PublicAddress;

    public Task ProbeAddressAsync(CancellationToken cancellation) => engine.ProbeAddressAsync(cancellation);

    public Task BootstrapDhtAsync(CancellationToken cancellation) => engine.BootstrapDhtAsync(cancellation);

    public Task DhtAnnounceAsync(ReadOnlyMemory<byte> key, int port, CancellationToken cancellation) =>
        engine.DhtAnnounceAsync(key, port, cancellation);

    public Task<IReadOnlyList<IPEndPoint>> DhtLookupAsync(
        ReadOnlyMemory<byte> key, TimeSpan wait, CancellationToken cancellation) =>
        engine.DhtLookupAsync(key, wait, cancellation);

    public Task ExpectPeerAsync(string key, IPAddress peer, CancellationToken cancellation) =>
        engine.ExpectPeerAsync(key, peer, cancellation);

    public Task PreferUtpAsync(CancellationToken cancellation) => engine.PreferUtpAsync(cancellation);

    public IReadOnlyList<ulong> GetStalledVolumes(TimeSpan duration) => engine.GetStalledVolumes(duration);

    public Task ListenAgainAsync(CancellationToken cancellation) => engine.ListenAgainAsync(cancellation);

    public Task MapPortAsync(int localPort, CancellationToken cancellation) =>
        engine.MapPortAsync(localPort, cancellation);

    public int? GetExternalPort(int localPort) => engine.GetExternalPort(localPort);

    public IPAddress? RouterAddress => engine.RouterAddress;

    public ValueTask DisposeAsync() => engine.DisposeAsync();

    private static int? FindMissingPiece(ReadOnlyMemory<byte> priorities, IReadOnlyList<bool> present)
    {
        for (var piece = 0; piece < priorities.Length; piece++)
            if (priorities.Span[piece] > 0 && !present.ElementAtOrDefault(piece)) return piece;
        return null;
    }

    private void FailWrite(string key, int piece, WriteFault fault)
    {
        var (metainfo, folder, addition) = _torrents[key];
        var file = Path.Combine(folder, metainfo.Name, metainfo.Files[metainfo.GetFileIndex(piece)].Path);
        var isFull = fault == WriteFault.NoSpace;
        _stopped[key] = true;
        faults.CountWrite();
        faults.InjectEvent!(
            new TorrentFileError(key, file, isFull ? "No space left on device" : "Input/output error", isFull)
            {
                AdditionId = addition,
                IsDiskError = !isFull,
                Errno = isFull ? 28 : 5, // ENOSPC, EIO
            });
    }
}
