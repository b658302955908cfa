using System.Net;
using WeightSwarm.Core.Common.Identity;
using AddressRange = (WeightSwarm.Core.Cluster.Membership.IpAddressPrefix Prefix, bool IsWide, bool IsObserved);

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// Limits the members admitted per address range: 8 per IPv4 /24 or IPv6 /56, and 64 per IPv4 /16. Addresses are
/// scarcer than keys, so creating thousands of nodes requires many ranges. Earlier members keep their places.
/// Addresses that are only declared have separate places, so that they cannot shut out a member that is really there.
/// Private addresses have no limit.
/// </summary>
internal sealed class SubnetMemberLimiter
{
    /// <summary>Maximum members per IPv4 /24 or IPv6 /56.</summary>
    public const int MaxPerSubnet = 8;
    /// <summary>Maximum members per IPv4 /16.</summary>
    public const int MaxPerWideRange = 64;

    private readonly SortedDictionary<NodeId, List<AddressRange>> _members = [];
    private readonly SortedDictionary<AddressRange, int> _admitted = [];
    private readonly SortedDictionary<NodeId, List<AddressRange>> _waiting = [];
    private readonly List<NodeId> _order = [];

    /// <summary>Whether the node is excluded because one of its address ranges has too many members.</summary>
    public bool IsOverLimit(NodeId node) => _waiting.ContainsKey(node);

    public int OverLimitCount => _waiting.Count;

    /// <summary>Whether the members that <paramref name="counts"/> selects fill a range of these addresses.</summary>
    public bool IsFilledBy(Func<NodeId, bool> counts, IEnumerable<IPAddress> addresses, bool isObserved) =>
        GetGroups(addresses, isObserved).Exists(group => !HasCapacity([group])
            && _members.Where(member => member.Value.Contains(group)).All(member => counts(member.Key)));

    /// <summary>Adds a member or updates its addresses.</summary>
    public void Join(NodeId node, IEnumerable<IPAddress> addresses, bool isObserved)
    {
        var groups = GetGroups(addresses, isObserved);
        var known = _members.GetValueOrDefault(node) ?? _waiting.GetValueOrDefault(node);
        if (known is not null && known.SequenceEqual(groups)) return;
        Remove(node);
        if (HasCapacity(groups))
        {
            Admit(node, groups);
            return;
        }
        _waiting.Add(node, groups);
        _order.Add(node);
    }

    /// <summary>Removes a member, and returns the waiting nodes that are admitted in its place.</summary>
    public IReadOnlyList<NodeId> Leave(NodeId node)
    {
        if (!Remove(node) || _waiting.Count == 0) return [];
        List<NodeId> admitted = [];
        foreach (var next in _order.ToList())
        {
            if (!HasCapacity(_waiting[next])) continue;
            var groups = _waiting[next];
            Remove(next);
            Admit(next, groups);
            admitted.Add(next);
        }
        return admitted;
    }

    private static List<AddressRange> GetGroups(IEnumerable<IPAddress> addresses, bool isObserved)
    {
        var groups = new SortedSet<AddressRange>();
        foreach (var address in addresses)
        {
            if (IpAddressPrefix.GetSubnet(address) is not { } network) continue;
            groups.Add((network, false, isObserved));
            if (!network.IsV6) groups.Add((IpAddressPrefix.GetWideRange(address)!.Value, true, isObserved));
        }
        return [.. groups];
    }

    private bool HasCapacity(List<AddressRange> groups) =>
        groups.All(group => _admitted.GetValueOrDefault(group) < (group.IsWide ? MaxPerWideRange : MaxPerSubnet));

    private void Admit(NodeId node, List<AddressRange> groups)
    {
        _members.Add(node, groups);
        foreach (var group in groups) _admitted[group] = _admitted.GetValueOrDefault(group) + 1;
    }

    /// <summary>Removes a node; returns true if that freed a place in an address range.</summary>
    private bool Remove(NodeId node)
    {
        if (_waiting.Remove(node)) _order.Remove(node);
        if (!_members.Remove(node, out var groups)) return false;
        foreach (var group in groups)
            if (--_admitted[group] == 0)
                _admitted.Remove(group);
        return true;
    }
}
