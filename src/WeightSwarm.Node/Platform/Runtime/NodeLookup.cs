using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Finds the node that a command names by the beginning of its id.</summary>
internal static class NodeLookup
{
    private const int MaxCandidates = 5, BriefLength = 12;

    /// <summary>The one node that is meant.</summary>
    /// <param name="text">The first <see cref="NodeId.ShortestPrefix"/> or more characters, in any case.</param>
    /// <param name="known">Those that it may be.</param>
    /// <param name="kind">What they are: "node".</param>
    /// <param name="verb">What lists them: "peers".</param>
    /// <exception cref="ControlException">There is none, or several; names those that may be meant.</exception>
    public static NodeId Find(string text, IEnumerable<NodeId> known, string kind, string verb)
    {
        // Tables cut ids short, some with a sign for that.
        var start = text.Trim().TrimEnd('…', '.');
        var ids = known.Distinct().ToDictionary(id => id.ToString(), StringComparer.Ordinal);
        var found = ids.Keys
            .Where(id => start.Length > 0 && id.StartsWith(start, StringComparison.OrdinalIgnoreCase)).Order().ToList();
        if (start.Length >= NodeId.ShortestPrefix && found.Count == 1) return ids[found[0]];
        if (start.Length >= NodeId.ShortestPrefix && found.Count > 1)
            throw ControlException.Usage(
                "ambiguous", $"'{text}' may mean {Candidates(found)}; write more of the id");
        IEnumerable<string> near = found.Count > 0 ? found.Where(_ => found.Count <= MaxCandidates)
            : Nearness.Of(start, ids.Keys, id => Nearness.Distance(start, id[..Math.Min(start.Length, id.Length)]));
        throw new ControlException(
            ControlExit.NotFound, "no-such-node",
            $"'{text}' is not the id, or its first {NodeId.ShortestPrefix} or more characters, of a {kind} that this "
                + $"node knows; {Nearness.Question([.. near.Select(id => ids[id].Brief)])}"
                + $"`weightswarm {verb}` lists them");
    }

    /// <summary>So much of each id that they can be told apart.</summary>
    private static string Candidates(List<string> ids)
    {
        var length = BriefLength;
        while (ids.Select(id => id[..length]).Distinct().Count() < ids.Count) length++;
        var more = ids.Count > MaxCandidates ? $" or {ids.Count - MaxCandidates} more" : "";
        return string.Join(", ", ids.Take(MaxCandidates).Select(id => id[..length])) + more;
    }
}
