namespace WeightSwarm.Core.Common.Names;

/// <summary>
/// Detects collisions among a model's paths: duplicates, names that differ only in case, and names used for both a file
/// and a folder. Fastest when paths are added sorted, as a torrent lists them.
/// </summary>
public sealed class PathCollisionDetector
{
    private readonly SortedDictionary<string, (string Spelling, bool IsFile)> _names =
        new(StringComparer.OrdinalIgnoreCase);

    private string _folder = "";

    /// <summary>Adds an already validated file path. Returns a description of any collision, or null.</summary>
    public string? Add(string path)
    {
        var slash = path.LastIndexOf('/');
        if (slash >= 0 && AddFolders(path[..slash]) is { } error) return error;
        if (_names.TryAdd(path, (path, true))) return null;
        return DescribeCollision(path, _names[path].Spelling);
    }

    private string? AddFolders(string folder)
    {
        if (folder == _folder) return null;
        for (var end = folder.IndexOf('/'); ; end = folder.IndexOf('/', end + 1))
        {
            var name = end < 0 ? folder : folder[..end];
            if (!_names.TryAdd(name, (name, false)))
            {
                var (spelling, isFile) = _names[name];
                if (isFile) return $"'{spelling}' is both a file and a folder";
                if (spelling != name) return DescribeCollision(name, spelling);
            }
            if (end < 0) break;
        }
        _folder = folder;
        return null;
    }

    private static string DescribeCollision(string path, string other) => path == other
        ? $"'{path}' appears twice, or is both a file and a folder"
        : $"'{path}' and '{other}' differ only in upper and lower case";
}
