using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Tracks all open gossip streams: assigns session ids, notifies the protocol state machine when they open and close,
/// and routes frames.
/// </summary>
public sealed partial class GossipStreamTable(
    SwarmHandle swarm, GossipDialer dialer, Clock clock, ILogger<GossipStreamTable> log) : IHostedService, IDisposable
{
    // A peer allows 4,096 and then 32 a second, and penalises more. The rest is for tunnels.
    private static readonly TokenBucketRate _requestRate = new(Burst: 3072, MilliPerSecond: 28_000);
    private static readonly TimeSpan _requestWait = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<SessionId, GossipStream> _streams = new();
    private readonly CancellationTokenSource _stopping = new();
    private long _lastId, _generation;

    private IEnumerable<GossipStream> Established => _streams.Values.Where(stream => stream.IsEstablished);

    /// <summary>Runs an authenticated inbound stream until it ends.</summary>
    internal Task AcceptAsync(
        NodeId peer, IPEndPoint remote, IAsyncStreamReader<Frame> reader, IAsyncStreamWriter<Frame> writer) =>
        RunAsync(new CoreInput.SessionOpened(NextId(), peer, Outbound: false, remote), reader, writer);

    /// <summary>Runs an authenticated stream through a relay until it ends.</summary>
    internal Task RunRelayedAsync(
        NodeId peer, bool outbound, IAsyncStreamReader<Frame> reader, IAsyncStreamWriter<Frame> writer) => RunAsync(
        new CoreInput.SessionOpened(NextId(), peer, outbound, new IPEndPoint(IPAddress.Any, 0)) { IsRelayed = true },
        reader, writer);

    /// <summary>A number that changes whenever the node leaves its network.</summary>
    internal long Generation => Interlocked.Read(ref _generation);

    private SessionId NextId() => new(Interlocked.Increment(ref _lastId));

    private async Task RunAsync(
        CoreInput.SessionOpened opened, IAsyncStreamReader<Frame> reader, IAsyncStreamWriter<Frame> writer)
    {
        var (id, peer, outbound, remote) = opened;
        using var stream = new GossipStream(id, peer, remote, reader, writer) { IsRelayed = opened.IsRelayed };
        _streams[id] = stream;
        try
        {
            LogOpened(outbound ? "to" : "from", peer.ShortId, remote);
            swarm.Post(opened with { Lan = LanDetector.Find(remote.Address) });
            await stream.RunAsync(new GossipStreamCallbacks(
                (frame, handled) => swarm.Post(new CoreInput.FrameArrived(id, frame), handled),
                (violation, detail) => ReportViolation(stream, violation, detail)), _stopping.Token);
        }
        finally
        {
            _streams.TryRemove(id, out _);
            swarm.Post(new CoreInput.SessionClosed(id));
            LogClosed(outbound ? "to" : "from", peer.ShortId);
        }
    }

    /// <summary>Sends a frame, or drops it if the stream has ended.</summary>
    internal void Send(SessionId session, Frame frame) => Find(session)?.Send(frame);

    internal void Close(SessionId session, string reason)
    {
        if (!_streams.TryGetValue(session, out var stream)) return;
        LogClosing(stream.Peer.ShortId, reason);
        stream.Close(reason);
    }

    /// <summary>
    /// Ends every stream and abandons the dials in progress. Each peer gets up to 5 s to read what was sent and to
    /// close its side, because closing ours discards frames that it has not read.
    /// </summary>
    internal async Task CloseAllAsync(string reason, TimeProvider time)
    {
        Interlocked.Increment(ref _generation);
        var (open, started) = (_streams.Keys.ToList(), time.GetTimestamp());
        foreach (var session in open) Send(session, new Frame { Close = new Close { Reason = reason } });
        while (open.Any(_streams.ContainsKey) && time.GetElapsedTime(started) < TimeSpan.FromSeconds(5))
            await Task.Delay(TimeSpan.FromMilliseconds(20), time);
        foreach (var session in open) Close(session, reason);
    }

    /// <summary>Dials in the background and reports a failure to the protocol state machine.</summary>
    internal void Dial(IPEndPoint address, NodeId? expected) => _ = DialAsync(address, expected);

    /// <summary>Dials a peer back in the background, and reports whether it accepts connections.</summary>
    internal void DialBack(CoreOutput.DialBackRequest dialBack) => _ = DialBackAsync(dialBack);

    /// <summary>Returns the stream with this id; null once it has ended.</summary>
    internal GossipStream? Find(SessionId session) => _streams.GetValueOrDefault(session);

    /// <summary>
    /// Returns the IP addresses of a stream's peer. For a relayed stream they come from the peer's record, which is
    /// unverified and so must not point into this LAN.
    /// </summary>
    internal IEnumerable<IPAddress> GetAddresses(GossipStream stream) => !stream.IsRelayed ? [stream.Remote.Address]
        : PeerAddressReader.GetTorrentAddresses(swarm.Current, stream.Peer).Select(endpoint => endpoint.Address)
            .Where(IpAddressPrefix.IsPublic);

    internal void ReportViolation(GossipStream stream, ProtocolViolation violation, string detail) =>
        swarm.Post(
            new CoreInput.ProtocolViolationDetected(stream.Id, stream.Peer, stream.Remote.Address, violation, detail));

    /// <summary>Waits until a peer's rate limit allows one more request for metadata or a proof.</summary>
    internal async Task WaitToRequestAsync(NodeId peer, CancellationToken cancellation)
    {
        var rate = _requestRate.Scale(TimingProfile.Real.TickMs / swarm.Timings.TickMs);
        while (Established.FirstOrDefault(s => s.Peer == peer)?.TryChargeRequest(rate, clock.Now.MonotonicMs) == false)
            await Task.Delay(_requestWait, clock.Time, cancellation);
    }

    /// <summary>Sends a frame to a peer; false if the peer has no established stream.</summary>
    internal bool SendTo(NodeId peer, Frame frame) => SendTo(peer, _ => frame);

    /// <summary>Builds a frame for a peer's stream and sends it; false if the peer has no established stream.</summary>
    internal bool SendTo(NodeId peer, Func<GossipStream, Frame> frame)
    {
        if (Established.FirstOrDefault(s => s.Peer == peer) is not { } stream) return false;
        stream.Send(frame(stream));
        return true;
    }

    /// <summary>Peers with a stream whose handshake is complete.</summary>
    internal IReadOnlyList<NodeId> Peers => [.. Established.Select(s => s.Peer).Distinct()];

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Ends every stream, so that the server can stop immediately.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => _stopping.CancelAsync();

    /// <inheritdoc/>
    public void Dispose() => _stopping.Dispose();

    private async Task DialBackAsync(CoreOutput.DialBackRequest dialBack)
    {
        try
        {
            using var call = await dialer.DialAsync(dialBack.Address, dialBack.Peer, _stopping.Token);
            var lan = call is null ? null : LanDetector.Find(dialBack.Address.Address);
            swarm.Post(new CoreInput.DialBackEnded(dialBack.Session, call is not null, lan));
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The daemon is stopping; the peer gets no result.
        }
    }

    private async Task DialAsync(IPEndPoint address, NodeId? expected)
    {
        try
        {
            var generation = Generation;
            using var call = await dialer.DialAsync(address, expected, _stopping.Token);
            // The handshake would give the new network's id to a member of the old one.
            if (generation != Generation) return;
            if (call is null) swarm.Post(new CoreInput.DialFailed(address));
            else await RunAsync(
                new CoreInput.SessionOpened(NextId(), call.Peer, Outbound: true, address),
                call.Session.ResponseStream, call.Session.RequestStream);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The daemon is stopping; nothing is waiting for this dial.
            swarm.Post(new CoreInput.DialFailed(address));
        }
    }

    [LoggerMessage(1010, LogLevel.Debug, "Opened a gossip stream {Direction} {Peer} at {Remote}")]
    private partial void LogOpened(string direction, string peer, IPEndPoint remote);

    [LoggerMessage(1012, LogLevel.Debug, "Closing the gossip stream with {Peer}: {Reason}")]
    private partial void LogClosing(string peer, string reason);

    [LoggerMessage(1011, LogLevel.Debug, "The gossip stream {Direction} {Peer} has ended")]
    private partial void LogClosed(string direction, string peer);
}
