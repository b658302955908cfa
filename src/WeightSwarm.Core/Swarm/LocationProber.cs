using System.Net;
using WeightSwarm.Core.Cluster.Locations;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Dials the addresses that members declare, to see those that this node otherwise reaches only through a VPN, a proxy
/// or a relay, and to find those on its own LAN. A probe is a dial-back that belongs to no stream, so its session id is
/// negative.
/// </summary>
internal sealed class LocationProber(SwarmComponents parts)
{
    private const int MaxProbes = 4, MaxDoublings = 6;

    private readonly SortedDictionary<SessionId, CoreOutput.DialBackRequest> _running = [];
    private readonly SortedDictionary<(NodeId Node, string Address), (long DueMs, int Tries)> _retries = [];

    // A probe can outlive the core of a previous network, so ids do not restart.
    private long _lastId = -Math.Abs(parts.Time.Now.UnixMs);

    /// <summary>The monotonic time at which <see cref="Update"/> is next due.</summary>
    public long DueMs { get; private set; } = long.MaxValue;

    public void Wake() => DueMs = long.MinValue;

    /// <summary>Returns the sighting if the dial-back was a probe and the member answered.</summary>
    public Sighting? OnEnded(CoreInput.DialBackEnded ended, Instant now)
    {
        if (!_running.Remove(ended.Session, out var probe)) return null;
        Wake();
        if (!ended.Succeeded) return null;
        if (ended.Lan is { } lan) parts.Housemates.Meet(probe.Peer, lan.Place);
        var key = (probe.Peer, probe.Address.Address.ToString());
        _retries[key] = (_retries.GetValueOrDefault(key).DueMs, 0);
        return new Sighting(probe.Peer, probe.Address.Address, now.MonotonicMs);
    }

    /// <summary>Starts the probes that are due, given this node's sightings.</summary>
    public void Update(IReadOnlyDictionary<(NodeId, bool, bool), Sighting> own, Instant now)
    {
        if (now.MonotonicMs < DueMs) return;
        var (members, timings) = (parts.Views.Members, parts.Records.Timings);
        _retries.RemoveWhere((_, retry) => retry.DueMs + timings.OnlineMs < now.MonotonicMs);
        foreach (var node in members.Nodes.Keys.Where(NeedsProbe).OrderBy(members.Admission.GetFirstSeenMs))
            foreach (var address in ListUnseen(node).Concat(parts.Housemates.ListLanCandidates(node)))
            {
                if (_running.Count == MaxProbes) continue;
                var key = (node, address.Address.ToString());
                if (_retries.TryGetValue(key, out var retry) && retry.DueMs > now.MonotonicMs) continue;
                // An ordinary dial gives the same evidence.
                var isDialling = parts.Gossip.Addresses.Find(address) is { Dialling: true, Failures: 0 };
                _retries[key] = isDialling ? (now.MonotonicMs + timings.DialRetryMs, retry.Tries)
                    : (now.MonotonicMs + (timings.ReconcileMs << Math.Min(retry.Tries, MaxDoublings)), retry.Tries + 1);
                if (isDialling) continue;
                var id = new SessionId(--_lastId);
                parts.Outbox.Add(_running[id] = new CoreOutput.DialBackRequest(id, node, address));
            }
        DueMs = _retries.Values.Select(r => r.DueMs).Where(ms => ms > now.MonotonicMs).Append(long.MaxValue).Min();

        IEnumerable<IPEndPoint> ListUnseen(NodeId node) => !NeedsSighting(node) ? []
            : MemberLocation.GetDeclared(members.Nodes[node]).Where(end => end.Port > 0)
                .Concat(parts.Housemates.Probes.GetValueOrDefault(node) ?? [])
                .Where(address => !WasSeen(node, !IpAddressPrefix.IsPublic(address.Address)));

        bool WasSeen(NodeId node, bool isPrivate) =>
            IsFresh((node, isPrivate, false)) || IsFresh((node, isPrivate, true));

        bool IsFresh((NodeId, bool, bool) key) =>
            now.MonotonicMs - own.GetValueOrDefault(key)?.SeenMs <= timings.LeaseRenewMs;
    }

    private bool NeedsProbe(NodeId node) => node != parts.Self && parts.View.GetAbsentSinceMs(node) is null
        && (NeedsSighting(node) || parts.Housemates.ListLanCandidates(node).Any());

    // A connected peer is probed again before its sighting expires.
    private bool NeedsSighting(NodeId node) =>
        parts.Gossip.HasSessionWith(node) || parts.Housemates.Probes.ContainsKey(node)
        || parts.Views.Members.Locations.GetValueOrDefault(node)
            is { Observed.IsEmpty: true } or { Evidence: LocationEvidence.Witnessed };
}
