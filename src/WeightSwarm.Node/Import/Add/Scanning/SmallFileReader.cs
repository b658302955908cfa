using System.IO.Enumeration;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Import.Add.Scanning;

/// <summary>Reads small files written by other programs, which may be missing, unreadable or malformed.</summary>
internal static class SmallFileReader
{
    private const int MaxBytes = 64 << 20;

    /// <summary>Reads up to <paramref name="max"/> bytes; empty if the file cannot be read.</summary>
    public static byte[] ReadBytes(string path, int max = MaxBytes)
    {
        try
        {
            if (FileChangeStamp.Read(path) is not { Kind: FileKind.File } stamp) return [];
            using var file = FileRangeReader.Open((path, stamp.Bytes));
            return file.Read(0, max);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Reads a file's lines, trimmed. An unreadable file is treated as empty.</summary>
    public static string[] ReadLines(string path, int max = MaxBytes) =>
        Encoding.UTF8.GetString(ReadBytes(path, max)).Split('\n', StringSplitOptions.TrimEntries);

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
