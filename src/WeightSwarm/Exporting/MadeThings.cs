using WeightSwarm.Cli.Connection;
using WeightSwarm.Node.Linux;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// The folders, links and files that a command makes in a folder of somebody's. Where root runs it, they are given to
/// whoever owns that folder; where it fails, the folders that are empty go again.
/// </summary>
internal sealed class MadeThings
{
    private readonly List<string> _folders = [], _others = [];
    private readonly uint _owner;

    /// <param name="folder">Absolute; may not be there yet.</param>
    /// <param name="environment">Reads a variable.</param>
    public MadeThings(string folder, Func<string, string?> environment)
    {
        if (!Session.IsRoot) return;
        var existing = folder;
        while (!Directory.Exists(existing)) existing = Path.GetDirectoryName(existing) ?? "/";
        _owner = FileOwner.Of(Real(existing));
        if (_owner == 0) _owner = RestoredFiles.Caller(environment);
    }

    /// <summary>Who gets them, where root runs the command.</summary>
    public uint Owner => _owner;

    /// <summary>Makes the folder of a path, and those above it.</summary>
    public void MakeFolderOf(string path)
    {
        var folder = Path.GetDirectoryName(path)!;
        if (Directory.Exists(folder)) return;
        MakeFolderOf(folder);
        Directory.CreateDirectory(folder);
        _folders.Add(folder);
    }

    /// <summary>A file or link of its own was made.</summary>
    public void Add(string path) => _others.Add(path);

    /// <summary>Gives all to the owner.</summary>
    /// <exception cref="IOException">The system refuses.</exception>
    public void Give()
    {
        if (!Session.IsRoot) return;
        foreach (var path in _folders.Concat(_others)) FileOwner.Change(path, 0, _owner);
    }

    /// <summary>Removes the folders in which nothing was put.</summary>
    public void RemoveEmpty()
    {
        foreach (var folder in Enumerable.Reverse(_folders))
            if (!Directory.EnumerateFileSystemEntries(folder).Any())
                Directory.Delete(folder);
    }

    // Of a link, the owner of the folder counts that it leads to.
    private static string Real(string folder) =>
        new DirectoryInfo(folder).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? folder;
}
