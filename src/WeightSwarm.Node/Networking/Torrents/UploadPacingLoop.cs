using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Makes uploads yield to the owner's traffic, by applying an <see cref="UploadPacer"/> to each of the process's TCP
/// connections that leaves the LAN. That covers every engine, tunnel and relayed circuit, whichever side dialled.
/// </summary>
internal sealed class UploadPacingLoop(Clock clock) : BackgroundLoop
{
    private const long MaxLanRttUs = 3_000, LingerMs = 10_000;

    private static readonly TimeSpan _activeInterval = TimeSpan.FromMilliseconds(UploadPacer.IntervalMs),
        _idleInterval = TimeSpan.FromSeconds(1);

    /// <summary>Whether a peer is on this machine or its LAN. A peer on a VPN is private too, but not near.</summary>
    internal static bool IsLocal(IPAddress peer, long minRttUs) =>
        minRttUs < MaxLanRttUs && !IpAddressPrefix.IsPublic(peer);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        Dictionary<long, UploadPacer> pacers = [];
        var activeUntilMs = 0L;
        while (true)
        {
            var (previous, active) = (pacers, pacers.Values.Where(pacer => pacer.IsActive).ToList());
            var now = clock.Now.MonotonicMs;
            pacers = [];
            foreach (var peer in TcpSocket.ReadAll().GroupBy(socket => socket.Peer))
            {
                // A connection that opened behind a queue has never seen the true minimum, but an older one may have.
                var minRttUs = peer.Min(socket => socket.Info.MinRtt);
                foreach (var socket in peer)
                {
                    var pacer = pacers[socket.Cookie] =
                        previous.GetValueOrDefault(socket.Cookie) ?? UploadPacer.CreateBeside(active, now);
                    var rate = IsLocal(peer.Key, minRttUs) ? null
                        : pacer.Update(ToSample(socket.Info, minRttUs), active.Count, now);
                    if (rate != socket.PacingRate) socket.SetPacingRate(rate);
                }
            }
            // The next upload often follows the last one, on a new connection.
            if (pacers.Values.Any(pacer => pacer.IsActive)) activeUntilMs = now + LingerMs;
            await clock.WaitForPollAsync(now < activeUntilMs ? _activeInterval : _idleInterval, stopping);
        }
    }

    private static TcpSample ToSample(TcpInfo info, long minRttUs) => new(
        info.AckedBytes + (long)info.SelectivelyAckedSegments * info.SegmentBytes,
        info.BusyTime - info.ReceiverLimitedTime, info.Rtt, minRttUs, info.UnsentBytes > 0);
}
