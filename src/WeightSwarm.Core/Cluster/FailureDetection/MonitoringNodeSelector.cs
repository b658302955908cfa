using System.Runtime.InteropServices;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.FailureDetection;

/// <summary>
/// Selects the eight nodes that monitor whether a given node is alive, by rendezvous hashing of ("mon", node). Nodes
/// with the same member list get the same result, and losing a monitor reassigns only the nodes that it monitored.
/// </summary>
internal static class MonitoringNodeSelector
{
    public const int PerNode = 8;

    /// <summary>A candidate monitor, with the part of its rendezvous hash that depends only on its id.</summary>
    internal readonly record struct Member(NodeId Node, ulong Mixed)
    {
        public Member(NodeId node)
            : this(node, SplitMix64.Mix(node.Hash.Prefix ^ 0x6D6F6E))
        {
        }

        /// <summary>Whether this member ranks ahead of another as a monitor for the given node.</summary>
        public bool IsAhead(NodeId subject, Member other)
        {
            var (mine, its) = (Score(subject, this), Score(subject, other));
            return mine != its ? mine < its : Node.CompareTo(other.Node) < 0;
        }
    }

    /// <summary>Selects the members that monitor the given node, best (lowest) rendezvous score first.</summary>
    public static IReadOnlyList<NodeId> Select(NodeId subject, IEnumerable<NodeId> members) =>
        Select(subject, CollectionsMarshal.AsSpan(members.Select(m => new Member(m)).ToList()));

    internal static NodeId[] Select(NodeId subject, ReadOnlySpan<Member> members)
    {
        Span<(ulong Score, int At)> best = stackalloc (ulong, int)[PerNode];
        var count = 0;
        for (var at = 0; at < members.Length; at++)
        {
            var score = Score(subject, members[at]);
            if ((count == PerNode && score > best[^1].Score) || members[at].Node == subject) continue;
            var place = count;
            while (place > 0 && IsBefore(score, members[at], best[place - 1], members)) place--;
            if (place == PerNode) continue;
            count = Math.Min(count + 1, PerNode);
            best[place..(count - 1)].CopyTo(best[(place + 1)..]);
            best[place] = (score, at);
        }
        var monitors = new NodeId[count];
        for (var i = 0; i < count; i++) monitors[i] = members[best[i].At].Node;
        return monitors;
    }

    /// <summary>Counts the members that rank ahead of the given one as monitors for a node, up to eight.</summary>
    internal static int CountAhead(NodeId subject, Member one, ReadOnlySpan<Member> members)
    {
        var (mine, ahead) = (Score(subject, one), 0);
        foreach (var member in members)
        {
            var score = Score(subject, member);
            if (score > mine || (score == mine && member.Node.CompareTo(one.Node) >= 0)) continue;
            if (member.Node != subject && ++ahead == PerNode) break;
        }
        return ahead;
    }

    private static bool IsBefore(
        ulong score, Member member, (ulong Score, int At) other, ReadOnlySpan<Member> members) =>
        score != other.Score ? score < other.Score : member.Node.CompareTo(members[other.At].Node) < 0;

    private static ulong Score(NodeId subject, Member monitor) =>
        SplitMix64.Mix(subject.Hash.Prefix ^ monitor.Mixed);
}
