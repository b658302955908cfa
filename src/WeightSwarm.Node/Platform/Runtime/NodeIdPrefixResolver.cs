namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Resolves a node id prefix given in a command.</summary>
internal static class NodeIdPrefixResolver
{
    private const int MaxCandidates = 5, BriefLength = 12;

    /// <summary>Returns the single node whose id starts with the text.</summary>
    /// <param name="text">The first <see cref="NodeId.MinPrefixLength"/> or more characters, case-insensitive.</param>
    /// <param name="known">The candidate nodes.</param>
    /// <param name="kind">The noun for error messages, such as "node".</param>
    /// <param name="command">The command that lists the candidates, such as "peers".</param>
    /// <exception cref="CommandException">No node or several nodes match. The message suggests candidates.</exception>
    public static NodeId Find(string text, IEnumerable<NodeId> known, string kind, string command)
    {
        // Tables truncate ids, sometimes with an ellipsis.
        var prefix = text.Trim().TrimEnd('…', '.');
        var ids = known.Distinct().ToDictionary(id => id.ToString(), StringComparer.Ordinal);
        var found = ids.Keys
            .Where(id => prefix.Length > 0 && id.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)).Order()
            .ToList();
        if (prefix.Length >= NodeId.MinPrefixLength && found.Count == 1) return ids[found[0]];
        if (prefix.Length >= NodeId.MinPrefixLength && found.Count > 1)
            throw CommandException.Usage(
                "ambiguous",
                $"'{text}' is ambiguous and matches {FormatCandidates(found)}; give more characters of the id");
        IEnumerable<string> near = found.Count > 0 ? found.Where(_ => found.Count <= MaxCandidates)
            : NameSuggestions.Find(prefix, ids.Keys,
                id => NameSuggestions.ComputeDistance(prefix, id[..Math.Min(prefix.Length, id.Length)]));
        throw new CommandException(
            CommandExitCode.NotFound, "no-such-node",
            $"'{text}' does not match the id of a known {kind} (give at least the first {NodeId.MinPrefixLength} " +
            $"characters); {NameSuggestions.FormatQuestion([.. near.Select(id => ids[id].ShortId)])}`weightswarm " +
            $"{command}` lists them");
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
