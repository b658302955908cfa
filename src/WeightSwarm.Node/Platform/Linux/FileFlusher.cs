namespace WeightSwarm.Node.Platform.Linux;

/// <summary>Flushes files and folders with fsync(2) so that they survive a power cut.</summary>
internal static class FileFlusher
{
    /// <summary>Blocks until the file's contents are on disk.</summary>
    public static void FlushFile(string path)
    {
        // Opened for reading, because an exported file is read-only.
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var error = LinuxFileSyscalls.Flush(file);
        if (error != 0)
            throw new IOException($"'{path}' cannot be flushed: {LinuxFileSyscalls.Describe(error)}", error);
    }

    /// <summary>Blocks until the folder's entries are on disk.</summary>
    public static void FlushFolder(string path)
    {
        var error = LinuxFileSyscalls.FlushFolder(path);
        if (error != 0)
            throw new IOException($"the folder '{path}' cannot be flushed: {LinuxFileSyscalls.Describe(error)}", error);
    }
}
