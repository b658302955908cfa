namespace WeightSwarm.Core.Content.Provenance;

/// <summary>
/// Resolves paths in a commit, tree by tree. Follows symbolic links whose target is known, because a model's manifest
/// has the content of the target under the link's path.
/// </summary>
/// <param name="getTree">Returns a tree's bytes by id, or null if unavailable.</param>
/// <param name="getLink">Returns a link's target by id, or null to treat the link as a plain file.</param>
internal sealed class GitTreeWalker(
    Func<string, ReadOnlyMemory<byte>?> getTree, Func<string, ReadOnlyMemory<byte>?> getLink)
{
    private const int MaxLinks = 16;

    private readonly SortedDictionary<string, SortedDictionary<string, GitTreeEntry>?> _trees =
        new(StringComparer.Ordinal);

    /// <summary>Returns the file at a path, or null and an error phrase to append to the path.</summary>
    public (GitTreeEntry? Item, string Problem) Find(string root, string path)
    {
        if (LoadTree(root) is not { } top) return (null, "cannot be found, because the commit's root tree is missing");
        var folders = new Stack<SortedDictionary<string, GitTreeEntry>>([top]);
        var remaining = new Stack<string>(path.Split('/').Reverse());
        var links = 0;
        while (remaining.TryPop(out var name))
        {
            if (name is "" or ".") continue;
            if (name == "..")
            {
                if (folders.Count == 1) return (null, "is a link that points outside the commit");
                folders.Pop();
                continue;
            }
            if (!folders.Peek().TryGetValue(name, out var item)) return (null, "is not in the commit");
            if (item.IsLink && getLink(item.Id) is { } text)
            {
                var target = System.Text.Encoding.UTF8.GetString(text.Span);
                if (target.StartsWith('/')) return (null, "is a link that points outside the commit");
                if (++links > MaxLinks) return (null, "has too many levels of symbolic links");
                foreach (var part in target.Split('/').Reverse()) remaining.Push(part);
            }
            else if (remaining.Count == 0)
                return item.IsFile || item.IsLink ? (item, "") : (null, "is not a file in the commit");
            else if (!item.IsFolder) return (null, "is not in the commit, where one of its parents is not a folder");
            else if (LoadTree(item.Id) is { } folder) folders.Push(folder);
            else return (null, $"is in a folder whose Git tree {item.Id} is missing or damaged");
        }
        return (null, "is not a file in the commit");
    }

    private SortedDictionary<string, GitTreeEntry>? LoadTree(string id)
    {
        if (_trees.TryGetValue(id, out var known)) return known;
        return _trees[id] = getTree(id) is { } bytes ? GitTree.Parse(bytes.Span) : null;
    }
}
