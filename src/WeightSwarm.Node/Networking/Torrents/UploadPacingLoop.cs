using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Makes uploads yield to the owner's traffic, by applying an <see cref="UploadPacer"/> to each of the process's TCP
/// connections that leaves the LAN. That covers every engine, tunnel and relayed circuit, whichever side dialled.
/// </summary>
public sealed class UploadPacingLoop(Clock clock) : PeriodicLoop(clock)
{
    private const long MaxLanRttUs = 3_000, LingerMs = 10_000;

    private readonly UploadUsage _usage = new();
    private Dictionary<long, UploadPacer> _pacers = [];
    private long _activeUntilMs, _yieldingUntilMs;

    /// <summary>Whether data has recently had to wait for a paced connection. Thread-safe.</summary>
    public bool IsYielding => Clock.Now.MonotonicMs < Volatile.Read(ref _yieldingUntilMs);

    /// <summary>Whether a peer is on this machine or its LAN. A peer on a VPN is private too, but not near.</summary>
    internal static bool IsLocal(IPAddress peer, long minRttUs) =>
        minRttUs < MaxLanRttUs && !IpAddressPrefix.IsPublic(peer);

    /// <inheritdoc/>
    protected override long IntervalMs => Clock.Now.MonotonicMs < _activeUntilMs ? UploadPacer.IntervalMs : 1_000;

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        // Reading the sockets takes a system call for every descriptor. An upload ends the idle state.
        if (Clock.IsIdle) return Task.CompletedTask;
        var (previous, active) = (_pacers, _pacers.Values.Where(pacer => pacer.IsActive).ToList());
        var (now, delivered) = (Clock.Now.MonotonicMs, 0L);
        _pacers = [];
        foreach (var peer in TcpSocket.ReadAll().GroupBy(socket => socket.Peer))
        {
            // A connection that opened behind a queue has never seen the true minimum, but an older one may have.
            var minRttUs = peer.Min(socket => socket.Info.MinRtt);
            foreach (var socket in peer)
            {
                var pacer = _pacers[socket.Cookie] =
                    previous.GetValueOrDefault(socket.Cookie) ?? UploadPacer.CreateBeside(active, now);
                var sample = ToSample(socket.Info, minRttUs);
                delivered += pacer.CountNewBytes(sample);
                var rate = IsLocal(peer.Key, minRttUs) ? null
                    : pacer.Update(sample, active.Count, now, _usage.IsBelowHalf);
                if (rate != socket.PacingRate) socket.SetPacingRate(rate);
                if (rate is not null && socket.Info.UnsentBytes > 0) _yieldingUntilMs = now + LingerMs;
            }
        }
        _usage.Update(delivered, now);
        // The next upload often follows the last one, on a new connection.
        if (_pacers.Values.Any(pacer => pacer.IsActive)) _activeUntilMs = now + LingerMs;
        return Task.CompletedTask;
    }

    private static TcpSample ToSample(TcpInfo info, long minRttUs) => new(
        info.AckedBytes + (long)info.SelectivelyAckedSegments * info.SegmentBytes,
        info.BusyTime - info.ReceiverLimitedTime, info.Rtt, minRttUs, info.UnsentBytes > 0);
}
