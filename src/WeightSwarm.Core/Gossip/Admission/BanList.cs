using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// Tracks bans: of a peer by id, of its host if the address is public, and of a whole address range once three of its
/// hosts are banned. The first ban lasts a minute and each further one twice as long. A ban is remembered for a day
/// after it ends. Not thread-safe.
/// </summary>
public sealed class BanList
{
    private const long FirstBanMs = 60_000, RetentionMs = 86_400_000;
    private const int MaxDoublings = 10, MaxBans = 4096, HostsPerRangeBan = 3;

    private readonly SortedDictionary<NodeId, PeerBan> _bans = [];
    private readonly SortedDictionary<IpAddressPrefix, List<(IpAddressPrefix Host, long UntilMs)>> _networks = [];

    /// <summary>Returns the active bans.</summary>
    public IEnumerable<PeerBan> GetActive(long nowMs) => _bans.Values.Where(b => b.UntilMs > nowMs);

    /// <summary>Bans a peer, for longer than its previous ban.</summary>
    public PeerBan Add(NodeId peer, IPAddress remote, string reason, long nowMs)
    {
        var times = (_bans.GetValueOrDefault(peer)?.Times ?? 0) + 1;
        var ban = new PeerBan(
            peer, remote, nowMs + Backoff.Compute(FirstBanMs, times - 1, FirstBanMs << MaxDoublings), times, reason);
        Put(ban, nowMs);
        return ban;
    }

    /// <summary>Stores a ban as it is, such as one restored after a restart or copied from another list.</summary>
    public void Put(PeerBan ban, long nowMs)
    {
        Prune(nowMs);
        _bans[ban.Peer] = ban;
        if (IpAddressPrefix.GetSubnet(ban.Remote) is not { } network) return;
        var hosts = _networks.GetOrAdd(network);
        var host = IpAddressPrefix.GetHost(ban.Remote)!.Value;
        hosts.RemoveAll(h => h.Host == host && h.UntilMs <= ban.UntilMs);
        hosts.Add((host, ban.UntilMs));
    }

    /// <summary>Finds a peer's active ban; null if there is none.</summary>
    public PeerBan? Find(NodeId peer, long nowMs) =>
        _bans.TryGetValue(peer, out var ban) && ban.UntilMs > nowMs ? ban : null;

    /// <summary>Whether an address is banned.</summary>
    public bool IsBanned(IPAddress address, long nowMs)
    {
        if (_networks.Count == 0 || IpAddressPrefix.GetSubnet(address) is not { } network ||
            !_networks.TryGetValue(network, out var hosts))
            return false;
        var host = IpAddressPrefix.GetHost(address);
        return hosts.Exists(h => h.Host == host && h.UntilMs > nowMs) ||
            hosts.Count(h => h.UntilMs > nowMs) >= HostsPerRangeBan;
    }

    private void Prune(long nowMs)
    {
        _bans.RemoveWhere((_, ban) => ban.UntilMs + RetentionMs <= nowMs);
        if (_bans.Count >= MaxBans) _bans.Remove(_bans.Values.MinBy(b => b.UntilMs)!.Peer);
        _networks.RemoveWhere((_, hosts) => hosts.RemoveAll(h => h.UntilMs <= nowMs) > 0 && hosts.Count == 0);
    }
}
