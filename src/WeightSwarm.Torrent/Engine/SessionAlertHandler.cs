using System.Net;
using System.Runtime.InteropServices;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Handles libtorrent replies that concern the whole session rather than one torrent: ports, counters and DHT lookups.
/// </summary>
internal sealed class SessionAlertHandler(Action? onUploading)
{
    private readonly Lock _lock = new();
    private readonly List<DhtLookup> _lookups = [];
    private readonly string[] _counterNames = NativeTorrentSession.GetCounterNames();
    private readonly TaskCompletionSource<int> _tcp = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<int> _udp = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ReplyWaitQueue<IReadOnlyDictionary<string, long>> Counters { get; } = new();

    public RouterPortMappingTracker Ports { get; } = new();

    public PublicAddressTracker Address { get; } = new();

    public DhtQueryTable Queries { get; } = new();

    /// <summary>Waits until both the TCP and UDP sockets are open, and returns their port.</summary>
    public async Task<int> WaitUntilListeningAsync()
    {
        var port = await _tcp.Task.ConfigureAwait(false);
        await _udp.Task.ConfigureAwait(false);
        return port;
    }

    public DhtLookup StartLookup(ReadOnlySpan<byte> key)
    {
        var lookup = new DhtLookup(key.ToArray());
        lock (_lock)
            _lookups.Add(lookup);
        return lookup;
    }

    public void EndLookup(DhtLookup lookup)
    {
        lock (_lock)
            _lookups.Remove(lookup);
    }

    public void Fail(Exception error)
    {
        Counters.Fail(error);
        _tcp.TrySetException(error);
        _udp.TrySetException(error);
    }

    public void Handle(in NativeAlert alert)
    {
        switch (alert.Type)
        {
            case NativeAlertType.Listening:
                GetListenSource(alert.B).TrySetResult((int)alert.A);
                break;
            case NativeAlertType.NotListening:
                GetListenSource(alert.B).TrySetException(new TorrentEngineException(alert.Message.Text));
                break;
            case NativeAlertType.Counters:
                Counters.CompleteNext(ReadCounters(alert.Data.Bytes));
                break;
            case NativeAlertType.Uploading:
                onUploading?.Invoke();
                break;
            case NativeAlertType.DhtPeers:
                AddPeers(alert.DhtKey, alert.ReadDhtPeers());
                break;
            case NativeAlertType.DhtReply:
                Queries.OnReply(alert.A, alert.Data.Bytes);
                break;
            case NativeAlertType.PublicAddress:
                Address.OnReported(new IPAddress(alert.Data.Bytes), alert.Text.Text);
                break;
            case NativeAlertType.PortMapped:
                Ports.OnMapped(
                    ToMapping(alert), (int)alert.B, IPAddress.TryParse(alert.Data.Text, out var ip) ? ip : null);
                break;
            case NativeAlertType.PortNotMapped:
                Ports.OnMappingFailed(ToMapping(alert));
                break;
        }
    }

    private TaskCompletionSource<int> GetListenSource(long protocol) => protocol == 0 ? _tcp : _udp;

    private Dictionary<string, long> ReadCounters(ReadOnlySpan<byte> bytes)
    {
        var values = MemoryMarshal.Cast<byte, long>(bytes);
        var counters = new Dictionary<string, long>(_counterNames.Length, StringComparer.Ordinal);
        for (var i = 0; i < Math.Min(values.Length, _counterNames.Length); i++)
            counters[_counterNames[i]] = values[i];
        return counters;
    }

    private void AddPeers(ReadOnlySpan<byte> key, IPEndPoint[] peers)
    {
        lock (_lock)
            foreach (var lookup in _lookups)
                if (key.SequenceEqual(lookup.Key))
                    lookup.Add(peers);
    }

    private static RouterPortMappingTracker.PortMappingKey ToMapping(in NativeAlert alert) =>
        new(alert.Tag, alert.Text.Text, (int)alert.A);
}

/// <summary>A DHT lookup in progress. Peers arrive from one node at a time, with no signal of completion.</summary>
internal sealed class DhtLookup(byte[] key)
{
    private readonly HashSet<IPEndPoint> _peers = [];
    private readonly TaskCompletionSource _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ReadOnlySpan<byte> Key => key;

    /// <summary>Completes when the first peers arrive.</summary>
    public Task FirstPeers => _first.Task;

    public void Add(IReadOnlyCollection<IPEndPoint> peers)
    {
        if (peers.Count == 0)
            return;
        lock (_peers)
            _peers.UnionWith(peers);
        _first.TrySetResult();
    }

    public IReadOnlyList<IPEndPoint> GetPeers()
    {
        lock (_peers)
            return [.. _peers];
    }
}

/// <summary>A queue of waiters for replies that arrive in request order.</summary>
internal sealed class ReplyWaitQueue<T>
{
    private readonly Queue<TaskCompletionSource<T>> _waiters = [];
    private Exception? _failure;

    /// <summary>Registers a request that is about to be sent. The task completes with its reply.</summary>
    public Task<T> Enqueue()
    {
        var waiter = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiters)
        {
            if (_failure is not null)
                waiter.SetException(_failure);
            else
                _waiters.Enqueue(waiter);
        }
        return waiter.Task;
    }

    public void CompleteNext(T value)
    {
        lock (_waiters)
            if (_waiters.TryDequeue(out var waiter))
                waiter.TrySetResult(value);
    }

    /// <summary>Fails all current and future waiters.</summary>
    public void Fail(Exception error)
    {
        lock (_waiters)
        {
            _failure = error;
            while (_waiters.TryDequeue(out var waiter))
                waiter.TrySetException(error);
        }
    }
}
