using System.Net;
using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Locations;

/// <summary>
/// Derives each member's location from sightings. This node and approved members are believed. Any other witness must
/// itself have been observed, and all witnesses in one subnet have one vote, so identities at one address cannot vouch
/// for each other. See docs/internals/locations.md. An instance runs once.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="members">The members to locate.</param>
/// <param name="reports">The sightings by witness, including this node's.</param>
/// <param name="liveness">Tells which nodes seem offline.</param>
/// <param name="absentSinceMs">Returns the monotonic time at which a node went offline, or null.</param>
internal sealed class MemberLocator(
    NodeId self, MemberTable members, IReadOnlyDictionary<NodeId, SightingReport> reports,
    LivenessState liveness, Func<NodeId, long?> absentSinceMs)
{
    private const int Quorum = 2;

    private readonly SortedDictionary<NodeId, List<Sighting>> _observed = [];
    private readonly SortedDictionary<NodeId, List<Vote>> _votes = [];

    // The subnet from which each witness votes.
    private readonly SortedDictionary<NodeId, string> _voters = [];
    private readonly SortedDictionary<string, int> _monitors = new(StringComparer.Ordinal);
    private readonly Queue<NodeId> _unheard = [];
    private MonitoringNodeSelector.Member[] _dialable = [];
    private bool _hasSilentWitness;

    private readonly record struct Vote(string From, Sighting Sighting);

    /// <summary>
    /// Locates all members. Those first seen before the monotonic time <paramref name="believeBeforeMs"/> keep their
    /// declared addresses while there is no evidence.
    /// </summary>
    public SortedDictionary<NodeId, MemberLocation> Run(long believeBeforeMs)
    {
        AddVoter(self, "");
        var believed = reports.Keys.Where(witness => witness == self || members.Roster.IsApproved(witness));
        foreach (var same in believed.SelectMany(GetSightings).GroupBy(s => s.Key).OrderBy(same => same.Key))
            Observe(same.MaxBy(s => s.SeenMs)!);
        while (_unheard.TryDequeue(out var witness))
            foreach (var sighting in GetSightings(witness))
                AddVote(new Vote(_voters[witness], sighting));
        // One node per subnet, or a member could fill all places with its own identities.
        _dialable = [.. _voters.Keys.Where(IsDialable).OrderByDescending(SeesCallers)
            .DistinctBy(node => _voters[node]).Select(node => new MonitoringNodeSelector.Member(node))];
        _hasSilentWitness = _dialable.Any(
            witness => !reports.ContainsKey(witness.Node) && _observed[witness.Node].Exists(s => s.IsPublic));

        SortedDictionary<NodeId, MemberLocation> locations = [];
        foreach (var (node, body) in members.Nodes)
        {
            var location = Locate(node, [.. MemberLocation.GetDeclared(body)], isBelieved: node == self
                || members.Roster.IsApproved(node) || members.Admission.GetFirstSeenMs(node) < believeBeforeMs);
            locations[node] = location with { CanMonitor = TryAddMonitor(node, body, location) };
        }
        new HomeResolver(members, locations).Run();
        return locations;
    }

    /// <summary>
    /// Decides whether a member may monitor others. One at an invented address would report everyone as down, and
    /// those in one subnet must not form a quorum.
    /// </summary>
    private bool TryAddMonitor(NodeId node, V1.Node body, MemberLocation location)
    {
        if (location.Observed is not [var prefix, ..]) return location.Evidence != LocationEvidence.None;
        var subnet = MemberLocation.FormatSubnet(prefix);
        return !members.Roster.Listed.Blocked.Contains(node)
            && NodeRecordAddresses.GetGossip(body).Select(end => MemberLocation.FormatSubnet(end.Address))
                .Any(location.Subnets.Contains)
            && (_monitors[subnet] = _monitors.GetValueOrDefault(subnet) + 1) < LivenessState.Quorum;
    }

    private IEnumerable<Sighting> GetSightings(NodeId witness) => (reports.GetValueOrDefault(witness)?.Sightings ?? [])
        .Where(sighting => sighting.Node != witness && members.Contains(sighting.Node));

    private bool IsDialable(NodeId node) =>
        members.FindBody(node) is { } body && NodeRecordAddresses.GetGossip(body).Any();

    private bool SeesCallers(NodeId witness) => reports.GetValueOrDefault(witness)?.CalledMs is not null;

    private void Observe(Sighting sighting)
    {
        _observed.GetOrAdd(sighting.Node).Add(sighting);
        if (!members.Roster.IsBlocked(sighting.Node)) AddVoter(sighting.Node, sighting.Subnet);
    }

    private void AddVoter(NodeId node, string subnet)
    {
        if (_voters.TryAdd(node, subnet)) _unheard.Enqueue(node);
    }

    private void AddVote(Vote vote)
    {
        var (node, subnet) = (vote.Sighting.Node, vote.Sighting.Subnet);
        if (_observed.GetValueOrDefault(node)?.Exists(known => known.IsPublic) == true) return;
        var votes = _votes.GetOrAdd(node);
        if (votes.Exists(other => other.From == vote.From && other.Sighting.Key == vote.Sighting.Key)) return;
        votes.Add(vote);
        if (votes.Count(other => other.Sighting.Subnet == subnet) == Quorum) Observe(vote.Sighting);
    }

    private MemberLocation Locate(NodeId node, List<IPEndPoint> declared, bool isBelieved)
    {
        var (observed, votes) = (_observed.GetValueOrDefault(node) ?? [], _votes.GetValueOrDefault(node) ?? []);
        if (observed.FindAll(s => s.IsPublic) is [_, ..] seen)
            return Combine(LocationEvidence.Observed, seen, declared);

        var isHiding = GetExpectedWitnesses(node).Any(witness => !votes.Exists(vote => vote.From == _voters[witness]));
        // Witnesses that disagree are all believed, because more subnets can only lower a count.
        var inPublic = votes.FindAll(vote => vote.Sighting.IsPublic);
        if (inPublic.DistinctBy(vote => vote.From).Count() >= (isHiding ? Quorum : 1))
            return Combine(LocationEvidence.Witnessed, inPublic.ConvertAll(vote => vote.Sighting), declared);

        // Only private sightings are left. An older daemon may have seen a friend on the VPN at its public address.
        if (!isHiding && _hasSilentWitness && declared.Count > 0
            && declared.TrueForAll(end => end.Port == 0 && IpAddressPrefix.IsPublic(end.Address)))
            return Combine(LocationEvidence.Declared, [], declared);
        if (observed.Count > 0) return Combine(LocationEvidence.Observed, observed, declared);
        if (votes.Count > 0 && !isHiding)
            return Combine(LocationEvidence.Witnessed, votes.ConvertAll(vote => vote.Sighting), declared);

        var canBeProbed = declared.Exists(end => end.Port > 0) && absentSinceMs(node) is null;
        return isBelieved || (!isHiding && !canBeProbed)
            ? Combine(LocationEvidence.Declared, [], declared) with { IsMissed = isHiding }
            : new MemberLocation(LocationEvidence.None, []);
    }

    /// <summary>
    /// Returns the nodes that would have seen an honest member, because it connects to its monitors. That excludes
    /// older daemons, and nodes that have never been online together with it.
    /// </summary>
    private IEnumerable<NodeId> GetExpectedWitnesses(NodeId node) => MonitoringNodeSelector.Select(node, _dialable)
        .Where(witness => SeesCallers(witness) && (witness == self || !HasJoinedSince(node, absentSinceMs(witness)))
            // A new monitor's vote is missing at first, so the sleeper is only suspected.
            && !HasJoinedSince(witness, liveness.GetNode(node).SuspectSinceMs));

    /// <summary>Whether a node joined after a time. Those that this node found on joining are of unknown age.</summary>
    private bool HasJoinedSince(NodeId node, long? sinceMs)
    {
        var (joinedMs, firstMs) = (members.Admission.JoinedMs, members.Admission.GetFirstSeenMs(node));
        return node == self ? joinedMs > sinceMs
            : firstMs > sinceMs && firstMs > joinedMs + members.Roster.Charter!.Policy.Timings.ProbeMs;
    }

    /// <summary>
    /// Adds one declared address for each family without a public sighting. Two machines in one home would otherwise
    /// count twice if one was seen over IPv4 and the other over IPv6 or the LAN.
    /// </summary>
    private static MemberLocation Combine(LocationEvidence evidence, List<Sighting> seen, List<IPEndPoint> declared)
    {
        var addresses = declared.Select(end => end.Address);
        if (seen.Exists(s => s.IsPublic))
            addresses = addresses.Where(address => !address.IsIPv4MappedToIPv6)
                .ExceptBy(seen.Select(s => s.Prefix.AddressFamily), address => address.AddressFamily);
        var prefixes = seen.Where(s => s.IsPublic).DistinctBy(s => s.Subnet).ToList();
        var declaresPublic = declared.Count > 0 && declared.TrueForAll(end => IpAddressPrefix.IsPublic(end.Address));
        return new MemberLocation(evidence, MemberLocation.FormatSubnets(seen.Select(s => s.Prefix).Concat(addresses)))
        {
            IsUnlocated = seen.Count > 0 ? prefixes.Count == 0 : !declaresPublic,
            // One of several witnesses must not be able to push a member into a full subnet.
            Observed = prefixes.CountBy(s => s.IsV6).Any(family => family.Value > 1)
                ? [] : [.. prefixes.Select(s => s.Prefix)],
        };
    }
}
