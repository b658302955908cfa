using System.IO.Enumeration;

namespace WeightSwarm.Import.Add.Scanning;

/// <summary>Lists folders of other programs, which may be missing or unreadable.</summary>
internal static class FolderLister
{
    /// <summary>Lists the relative paths of the files below a folder, without entering links to folders.</summary>
    public static List<string> ListTree(string folder) => ListOrEmpty(() => new FileSystemEnumerable<string>(
        folder, (ref entry) => Path.GetRelativePath(folder, entry.ToFullPath()),
        new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 })
    {
        ShouldIncludePredicate = (ref entry) => !entry.IsDirectory,
        ShouldRecursePredicate = (ref entry) =>
            entry.FileName is not ".git" && !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
    });

    /// <summary>Runs a query over a folder's entries. A missing or unreadable folder is treated as empty.</summary>
    public static List<T> ListOrEmpty<T>(Func<IEnumerable<T>> query)
    {
        try
        {
            return [.. query()];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
