using System.Net;
using WeightSwarm.Core.Cluster.Membership;

namespace WeightSwarm.Core.Announcing;

/// <summary>
/// A Kademlia lookup of the nodes that should store an announcement, in one IP version. Nobody waits for its result, so
/// it saves packets instead of time: it asks few nodes at once, and starts from those that stored the key last time.
/// </summary>
public sealed class ClosestNodeLookup
{
    /// <summary>
    /// The number of nodes to find. A searcher asks the eight closest, so one of these that is still online is enough.
    /// </summary>
    public const int Replicas = 5;

    /// <summary>The time after which a node that has not replied counts as gone.</summary>
    public const long TimeoutMs = 5_000;

    /// <summary>The most nodes that one lookup asks, whatever they reply.</summary>
    public const int MaxQueries = 64;

    private const int MaxParallel = 2;
    private const long MinSlowMs = 1_000;

    // Crawlers invent an id beside any key. Among 2^24 honest nodes, one this close is a one in ten million chance.
    private const ulong MinHonestDistance = 1UL << 16;

    private readonly ulong _key;
    private readonly Predicate<IPAddress> _isAllowed;
    private readonly List<Candidate> _candidates = [];
    private long _slowMs = MinSlowMs;
    private int _queries;

    /// <param name="key">The first 64 bits of the key.</param>
    /// <param name="remembered">The nodes that stored the key last time; may be empty.</param>
    /// <param name="routers">Nodes of the routing table, which are asked if too few others are known.</param>
    /// <param name="isAllowed">Whether an address that a stranger has named may be contacted.</param>
    public ClosestNodeLookup(
        ulong key, IEnumerable<DhtNode> remembered, IEnumerable<IPEndPoint> routers, Predicate<IPAddress> isAllowed)
    {
        (_key, _isAllowed) = (key, isAllowed);
        var farthest = ~key;
        _candidates.AddRange(remembered.Concat(routers.Select(address => new DhtNode(farthest, address)))
            .DistinctBy(node => node.Address).Select(node => new Candidate(node)));
    }

    /// <summary>The closest nodes that have replied, with their tokens. Final once <see cref="IsDone"/>.</summary>
    public IEnumerable<(DhtNode Node, ReadOnlyMemory<byte> Token)> Closest => ByDistance
        .Where(one => one.Phase == Phase.Answered).Take(Replicas).Select(one => (one.Node, one.Token));

    private IEnumerable<Candidate> ByDistance => _candidates.OrderBy(one => one.Node.Id ^ _key);

    /// <summary>Returns the nodes to ask now. Call it after each reply, and at <see cref="GetDueMs"/>.</summary>
    public List<IPEndPoint> TakeQueries(long nowMs)
    {
        var free = Math.Min(MaxParallel - _candidates.Count(one => IsAwaited(one, nowMs)), MaxQueries - _queries);
        var next = ListBest(nowMs).Where(one => one.Phase == Phase.New).Take(free).ToList();
        foreach (var candidate in next) (candidate.Phase, candidate.AskedMs) = (Phase.Asked, nowMs);
        _queries += next.Count;
        return next.ConvertAll(candidate => candidate.Node.Address);
    }

    /// <summary>Records the outcome of a query; <paramref name="reply"/> is null if it failed.</summary>
    public void OnReply(IPEndPoint from, DhtPeersReply? reply, long nowMs)
    {
        var candidate = _candidates.First(one => one.Node.Address.Equals(from));
        candidate.Phase = Phase.Unusable;
        if (reply is null || !IsHonest(reply.Id)) return;
        // On a congested line every node is slow.
        _slowMs = Math.Clamp(2 * (nowMs - candidate.AskedMs), _slowMs, TimeoutMs);
        (candidate.Node, candidate.Token) = (new DhtNode(reply.Id, from), reply.Token);
        if (!reply.Token.IsEmpty) candidate.Phase = Phase.Answered;
        foreach (var node in reply.Nodes)
            if (IsWorthAsking(node)) _candidates.Add(new Candidate(node));
    }

    /// <summary>Whether the lookup has ended. Valid after <see cref="TakeQueries"/> for the same time.</summary>
    public bool IsDone(long nowMs)
    {
        var best = ListBest(nowMs);
        var hasFoundAll = best.Count == Replicas && best.TrueForAll(one => one.Phase == Phase.Answered);
        return hasFoundAll || GetDueMs(nowMs) is null;
    }

    /// <summary>Returns when the next unanswered query becomes slow or times out; null if there is none.</summary>
    public long? GetDueMs(long nowMs) => _candidates.Where(one => one.Phase == Phase.Asked)
        .Select(one => (long?)one.AskedMs + (IsAwaited(one, nowMs) ? _slowMs : TimeoutMs))
        .Where(dueMs => dueMs > nowMs).Min();

    // A slow node gives its place to the next one, and gets it back if it replies.
    private List<Candidate> ListBest(long nowMs) =>
        [.. ByDistance.Where(one => one.Phase is Phase.New or Phase.Answered || IsAwaited(one, nowMs)).Take(Replicas)];

    private bool IsAwaited(Candidate candidate, long nowMs) =>
        candidate.Phase == Phase.Asked && nowMs - candidate.AskedMs < _slowMs;

    private bool IsHonest(ulong id) => (id ^ _key) >= MinHonestDistance;

    // One node of each subnet is enough, so that a single machine cannot take all places.
    private bool IsWorthAsking(DhtNode node)
    {
        if (node.Address.Port == 0 || !IsHonest(node.Id) || !_isAllowed(node.Address.Address)) return false;
        var subnet = IpAddressPrefix.GetSubnet(node.Address.Address);
        return !_candidates.Exists(
            one => one.Node.Address.Equals(node.Address) || (subnet is not null && one.Subnet == subnet));
    }

    private enum Phase
    {
        New,
        Asked,
        Answered,
        Unusable,
    }

    private sealed class Candidate(DhtNode node)
    {
        public DhtNode Node { get; set; } = node;
        public IpAddressPrefix? Subnet { get; } = IpAddressPrefix.GetSubnet(node.Address.Address);
        public Phase Phase { get; set; }
        public long AskedMs { get; set; }
        public ReadOnlyMemory<byte> Token { get; set; }
    }
}
