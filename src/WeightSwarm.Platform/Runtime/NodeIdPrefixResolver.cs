namespace WeightSwarm.Platform.Runtime;

/// <summary>Resolves a node's id prefix or name, as given in a command.</summary>
public static class NodeIdPrefixResolver
{
    private const int MaxCandidates = 5, BriefLength = 12, MinMistakenLength = 4;

    /// <summary>Returns the single node whose id starts with the text, or else that has it as its name.</summary>
    /// <param name="text">A name, or <see cref="NodeId.MinPrefixLength"/> or more characters of an id.</param>
    /// <param name="known">The candidate nodes.</param>
    /// <param name="members">The records of all members, whether or not they are candidates.</param>
    /// <param name="kind">The noun for error messages, such as "node".</param>
    /// <param name="command">The command that lists the candidates, such as "network members".</param>
    /// <exception cref="CommandException">No node or several nodes match. The message suggests candidates.</exception>
    public static NodeId Find(
        string text, IEnumerable<NodeId> known, IReadOnlyDictionary<NodeId, V1.Node> members, string kind,
        string command)
    {
        // Tables truncate ids, sometimes with an ellipsis.
        var prefix = text.Trim().TrimEnd('…', '.');
        if (prefix.Split('(', ')') is [_, var shownId, ""]) prefix = shownId;
        var ids = known.Distinct().ToDictionary(id => id.ToString(), StringComparer.Ordinal);
        var found = ids.Keys
            .Where(id => prefix.Length > 0 && id.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)).Order()
            .ToList();
        if (prefix.Length >= NodeId.MinPrefixLength && found.Count == 1) return ids[found[0]];
        if (prefix.Length >= NodeId.MinPrefixLength && found.Count > 1)
            throw new CommandException(
                ErrorCode.Ambiguous,
                $"'{text}' is ambiguous and matches {FormatCandidates(found)}; give more characters of the id");
        var named = ids.Keys
            .Where(id => NodeName.Matches(text.Trim(), members.GetValueOrDefault(ids[id])?.Name ?? "")).ToList();
        // A name must not capture an id that was typed too short, or that belongs to no candidate.
        var meant = named.Union(members.Keys.Select(id => id.ToString()).Where(id => prefix.Length >= MinMistakenLength
            && id.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))).ToList();
        if (named.Count > 0)
            return meant.Count == 1 ? ids[named[0]] : throw new CommandException(
                ErrorCode.Ambiguous,
                $"'{text}' is ambiguous and matches {FormatCandidates(meant)}; anyone can choose any name, so ask " +
                "the node's owner for its id");
        IEnumerable<string> near = found.Count > 0 ? found.Where(_ => found.Count <= MaxCandidates)
            : NameSuggestions.Find(prefix, ids.Keys,
                id => NameSuggestions.ComputeDistance(prefix, id[..Math.Min(prefix.Length, id.Length)]));
        throw new CommandException(
            ErrorCode.NoSuchNode,
            $"'{text}' does not match the name or id of a known {kind} (give at least the first " +
            $"{NodeId.MinPrefixLength} characters of an id); " +
            $"{NameSuggestions.FormatQuestion([.. near.Select(id => ids[id].ShortId)])}`weightswarm {command}` " +
            "lists them");
    }

    /// <summary>Formats the matching node ids, each cut to the shortest length that keeps them distinct.</summary>
    private static string FormatCandidates(List<string> ids)
    {
        var length = BriefLength;
        while (ids.Select(id => id[..length]).Distinct().Count() < ids.Count) length++;
        var more = ids.Count > MaxCandidates ? $" or {ids.Count - MaxCandidates} more" : "";
        return string.Join(", ", ids.Take(MaxCandidates).Select(id => id[..length])) + more;
    }
}
