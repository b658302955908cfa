namespace WeightSwarm.Core.Content.Provenance;

/// <summary>
/// Finds files in a commit, folder by folder. Symbolic links are followed where their text is known: who adds a folder
/// adds the files that its links lead to.
/// </summary>
/// <param name="treeOf">The bytes of a tree by its id; null where it is not to be had.</param>
/// <param name="linkOf">The text of a link by its id; null for one that is a file of its own.</param>
internal sealed class CommitWalk(
    Func<string, ReadOnlyMemory<byte>?> treeOf, Func<string, ReadOnlyMemory<byte>?> linkOf)
{
    private const int MaxLinks = 16;

    private readonly SortedDictionary<string, SortedDictionary<string, GitItem>?> _trees = new(StringComparer.Ordinal);

    /// <summary>The file at a path; null, and why not in words that follow the path.</summary>
    public (GitItem? Item, string Problem) Find(string root, string path)
    {
        if (Tree(root) is not { } top) return (null, "lies in a commit whose root folder lacks");
        var folders = new Stack<SortedDictionary<string, GitItem>>([top]);
        var left = new Stack<string>(path.Split('/').Reverse());
        var links = 0;
        while (left.TryPop(out var name))
        {
            if (name is "" or ".") continue;
            if (name == "..")
            {
                if (folders.Count == 1) return (null, "is a link that leads out of the commit");
                folders.Pop();
                continue;
            }
            if (!folders.Peek().TryGetValue(name, out var item)) return (null, "is not in the commit");
            if (item.IsLink && linkOf(item.Id) is { } text)
            {
                var target = System.Text.Encoding.UTF8.GetString(text.Span);
                if (target.StartsWith('/')) return (null, "is a link that leads out of the commit");
                if (++links > MaxLinks) return (null, "is a link to a link, again and again");
                foreach (var part in target.Split('/').Reverse()) left.Push(part);
            }
            else if (left.Count == 0)
                return item.IsFile || item.IsLink ? (item, "") : (null, "is no file in the commit");
            else if (!item.IsFolder) return (null, "lies in what is no folder of the commit");
            else if (Tree(item.Id) is { } folder) folders.Push(folder);
            else return (null, $"lies in the folder {item.Id}, which lacks or is damaged");
        }
        return (null, "is no file in the commit");
    }

    private SortedDictionary<string, GitItem>? Tree(string id)
    {
        if (_trees.TryGetValue(id, out var known)) return known;
        return _trees[id] = treeOf(id) is { } bytes ? GitTree.Parse(bytes.Span) : null;
    }
}
