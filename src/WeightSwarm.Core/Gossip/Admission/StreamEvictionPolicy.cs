using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>An incoming stream that may be evicted.</summary>
/// <param name="Session">The stream's id.</param>
/// <param name="Network">The peer's IPv4 /16 or IPv6 /32; null for a private address.</param>
/// <param name="OpenedMs">When the stream opened, on the monotonic clock.</param>
/// <param name="RttMs">The latest round-trip time; -1 if unknown.</param>
/// <param name="LastDeliveryMs">When it last delivered a new record; <see cref="long.MinValue"/> for never.</param>
internal readonly record struct StreamEvictionCandidate(
    SessionId Session, IpAddressPrefix? Network, long OpenedMs, long RttMs, long LastDeliveryMs);

/// <summary>
/// Selects the incoming stream to close to make room for a new one, as in Bitcoin Core (Heilman, Kendler, Zohar and
/// Goldberg, 2015). Four groups are protected: streams from a few unpredictable address ranges, the lowest-latency
/// ones, those that last delivered a new record, and the older half of the rest. An attacker can rarely dominate all
/// four. The newest stream from the address range with the most unprotected streams is closed.
/// </summary>
internal static class StreamEvictionPolicy
{
    private const int ProtectedByRange = 4, ProtectedByLatency = 8, ProtectedByDelivery = 4;

    /// <summary>
    /// Returns the incoming stream to close; null if all are protected from eviction. <paramref name="secret"/> seeds
    /// the choice of protected IP address ranges, so that an attacker cannot predict it.
    /// </summary>
    public static SessionId? Choose(IReadOnlyCollection<StreamEvictionCandidate> candidates, ulong secret)
    {
        var left = candidates.OrderBy(g => g.Session).ToList();
        Protect(left, ProtectedByRange,
            left.Where(g => g.Network is not null).OrderBy(g => HashRange(g.Network!.Value, secret)));
        Protect(left, ProtectedByLatency, left.Where(g => g.RttMs >= 0).OrderBy(g => g.RttMs));
        Protect(left, ProtectedByDelivery,
            left.Where(g => g.LastDeliveryMs > long.MinValue).OrderByDescending(g => g.LastDeliveryMs));
        Protect(left, left.Count / 2, left.OrderBy(g => g.OpenedMs));
        return left.Count == 0 ? null : left
            .GroupBy(g => g.Network).OrderByDescending(g => g.Key is null ? 1 : g.Count()).First()
            .OrderByDescending(g => g.OpenedMs).ThenByDescending(g => g.Session).First().Session;
    }

    private static void Protect(
        List<StreamEvictionCandidate> left, int count, IEnumerable<StreamEvictionCandidate> best)
    {
        foreach (var candidate in best.Take(count).ToList()) left.Remove(candidate);
    }

    private static ulong HashRange(IpAddressPrefix network, ulong secret) =>
        SplitMix64.Mix(SplitMix64.Mix(network.Prefix ^ secret) + (network.IsV6 ? 1UL : 0));
}
