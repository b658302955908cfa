namespace WeightSwarm.Core.Announcing;

/// <summary>A port to announce. If it is implied, DHT nodes store the one from which the query came instead.</summary>
public readonly record struct DhtPort(int Number, bool IsImplied)
{
    /// <summary>Chooses one or two announcements that lead to this node's BitTorrent port.</summary>
    /// <param name="outside">The port that the router forwards, if it forwards any.</param>
    /// <param name="local">The port on which the node listens, and from which its queries leave.</param>
    /// <param name="seen">The source port that each DHT node saw; empty if none reported it.</param>
    public static DhtPort[] ChooseForTorrent(int outside, int local, IReadOnlyList<int> seen)
    {
        var (forwarded, implied) = (new DhtPort(outside, IsImplied: false), new DhtPort(outside, IsImplied: true));
        if (seen.Count == 0) seen = [local];
        var (source, count) = seen.CountBy(port => port).MaxBy(same => same.Value);
        // A router that gives each flow its own source port lets nobody else through it.
        var isSourceStable = 2 * count > seen.Count;
        if (!isSourceStable) return [forwarded];
        // The source port is the one at which the router lets uTP through, even if it forwards none.
        return source == outside ? [implied] : [implied, forwarded];
    }
}
