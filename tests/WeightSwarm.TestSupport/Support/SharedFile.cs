namespace WeightSwarm.Tests.Support;

/// <summary>Opens files that the code under test may be reading in the background.</summary>
internal static class SharedFile
{
    /// <summary>
    /// Opens or creates a file for writing without an exclusive lock. <see cref="File.OpenWrite"/> takes one, and so
    /// fails at random if a scan has the file open, or makes the scan fail.
    /// </summary>
    public static FileStream OpenWrite(string path) =>
        new(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
}
