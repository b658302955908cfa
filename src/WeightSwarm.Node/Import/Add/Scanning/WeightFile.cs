using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Node.Import.Add.Scanning;

/// <summary>Opens files that the daemon does not own.</summary>
internal static class WeightFile
{
    /// <summary>Opens a file for sequential reading while letting others write, rename and delete it.</summary>
    public static SafeFileHandle Open(string path) => File.OpenHandle(
        path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, FileOptions.SequentialScan);
}
