using System.Text;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Import.Add.Scanning;

/// <summary>Reads small files of other programs, which may be missing, unreadable or anything at all.</summary>
internal static class SmallFile
{
    private const int MaxBytes = 64 << 20;

    /// <summary>Its first bytes; none where it cannot be read.</summary>
    public static byte[] Bytes(string path, int max = MaxBytes)
    {
        try
        {
            if (FileStamp.Of(path) is not { Kind: FileKind.File } stamp) return [];
            using var file = FileBytes.Open((path, stamp.Bytes));
            return file.Read(0, max);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Its lines without white space around them; none where it cannot be read.</summary>
    public static string[] Lines(string path, int max = MaxBytes) =>
        Encoding.UTF8.GetString(Bytes(path, max)).Split('\n', StringSplitOptions.TrimEntries);
}
