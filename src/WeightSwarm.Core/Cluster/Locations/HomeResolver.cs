using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Locations;

/// <summary>
/// Adds the <see cref="Housemate"/> statements in the node records to the members' locations, and finds the members
/// that would merge others. See docs/internals/locations.md. An instance runs once.
/// </summary>
internal sealed class HomeResolver(MemberTable members, SortedDictionary<NodeId, MemberLocation> locations)
{
    // For each located member, the groups of members with which it counts once.
    private readonly SortedDictionary<NodeId, List<SortedSet<NodeId>>> _groups = [];

    /// <summary>Updates the locations in place.</summary>
    public void Run()
    {
        GroupBySubnetAndLabel();
        foreach (var node in _groups.Keys)
            foreach (var mate in Housemate.ReadAll(members.FindBody(node)))
                Apply(node, mate);
        foreach (var node in _groups.Keys.Where(SpansLocations)) CountLast(node);
    }

    private void GroupBySubnetAndLabel()
    {
        SortedDictionary<string, SortedSet<NodeId>> byName = new(StringComparer.Ordinal);
        foreach (var (node, location) in locations)
        {
            if (location.IsUnlocated || location.Subnets.IsEmpty || members.Roster.IsBlocked(node)) continue;
            var (body, names) = (members.FindBody(node)!, location.Subnets);
            if (body.Operator.Length > 0) names = names.Add($"operator {body.Operator}");
            if (body.Site.Length > 0) names = names.Add($"site {body.Site}");
            _groups[node] = [.. names.Select(name => byName.GetOrAdd(name))];
            foreach (var group in _groups[node]) group.Add(node);
        }
    }

    private void Apply(NodeId author, Housemate mate)
    {
        if (!mate.IsTogether || !_groups.ContainsKey(mate.Node) || AreTogether(author, mate.Node)) return;
        var reply = Housemate.Find(members.FindBody(mate.Node), author);
        if (!reply.IsTogether && reply.Round > mate.Round) return;
        SortedSet<NodeId> pair = [author, mate.Node];
        foreach (var (node, other) in new[] { (author, mate.Node), (mate.Node, author) })
        {
            locations[node] = locations[node] with { Housemates = locations[node].Housemates.Add(other) };
            if (reply.IsTogether) _groups[node].Add(pair);
        }
        // An unconfirmed statement can cost only its author's replicas.
        if (!reply.IsTogether) CountLast(author);
    }

    private void CountLast(NodeId node) => locations[node] = locations[node] with { CountsLast = true };

    private bool AreTogether(NodeId node, NodeId other) => _groups[node].Exists(group => group.Contains(other));

    /// <summary>Whether a member is together with two others that are apart from each other.</summary>
    private bool SpansLocations(NodeId node)
    {
        var groups = _groups[node];
        if (groups.Count < 2) return false;
        var largest = groups.MaxBy(group => group.Count)!;
        return groups.Where(group => group != largest).SelectMany(group => group).Where(one => !largest.Contains(one))
            .Any(one => groups.Exists(group => !group.Contains(one) && group.Any(other => !AreTogether(one, other))));
    }
}
