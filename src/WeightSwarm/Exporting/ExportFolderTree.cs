using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// Opens and creates the destination folders of an export. On disposal, removes any that it created and that are still
/// empty.
/// </summary>
/// <param name="caller">Id of the user who ran sudo; 0 without sudo. Anything created as root is given to this
/// user.</param>
internal sealed class ExportFolderTree(uint caller) : IDisposable
{
    private readonly Dictionary<string, SymlinkSafeFolder> _open = new(StringComparer.Ordinal)
    {
        ["/"] = SymlinkSafeFolder.OpenRoot(),
    };

    private readonly Stack<(SymlinkSafeFolder Parent, string Name)> _created = [];

    /// <summary>Opens the folder that contains an absolute path; null if it does not exist.</summary>
    public SymlinkSafeFolder? FindParent(string path) => Open(Path.GetDirectoryName(path)!, create: false);

    /// <summary>Opens the folder that contains an absolute path, and creates it if necessary.</summary>
    public SymlinkSafeFolder CreateParent(string path) => Open(Path.GetDirectoryName(path)!, create: true)
        ?? throw new IOException($"the folder of '{path}' was removed during the export");

    /// <summary>Returns the id of the user who will own new files and subfolders in a folder.</summary>
    public uint GetRecipient(SymlinkSafeFolder folder) => folder.User == 0 ? caller : folder.User;

    /// <summary>Gives ownership of a new file or folder to the user who ran sudo, if it was created as root.</summary>
    public void TransferOwnership(SymlinkSafeFolder folder, string name)
    {
        if (folder.User == 0 && caller != 0) FileOwner.Change(folder.GetEntryPath(name), 0, caller);
    }

    public void Dispose()
    {
        foreach (var (parent, name) in _created)
            try
            {
                parent.Run(name, path =>
                {
                    Directory.Delete(path);
                    return true;
                });
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // It is not empty.
            }
        foreach (var folder in _open.Values) folder.Dispose();
    }

    private SymlinkSafeFolder? Open(string path, bool create)
    {
        path = Path.TrimEndingDirectorySeparator(path);
        if (_open.TryGetValue(path, out var known)) return known;
        if (Open(Path.GetDirectoryName(path)!, create) is not { } parent) return null;
        var name = Path.GetFileName(path);
        var folder = parent.Open(name);
        if (folder is null && create)
        {
            parent.Create(name);
            _created.Push((parent, name));
            TransferOwnership(parent, name);
            folder = parent.Open(name);
        }
        return folder is null ? null : _open[path] = folder;
    }
}
