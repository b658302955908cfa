namespace WeightSwarm.Node.Platform.Linux;

/// <summary>Makes files and folders outlive a power cut: fsync(2).</summary>
internal static class Durable
{
    /// <summary>Returns once the bytes of a file are on the disk.</summary>
    /// <exception cref="IOException">The system could not write them, or the file cannot be opened.</exception>
    public static void FlushFile(string path)
    {
        // Opened for reading, because an exported file is read-only.
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var error = LinuxFiles.Flush(file);
        if (error != 0) throw new IOException($"'{path}' cannot be flushed: {LinuxFiles.Describe(error)}", error);
    }

    /// <summary>Returns once the names in a folder are on the disk.</summary>
    /// <exception cref="IOException">The system could not write them, or the folder cannot be opened.</exception>
    public static void FlushFolder(string path)
    {
        var error = LinuxFiles.FlushFolder(path);
        if (error != 0)
            throw new IOException($"the folder '{path}' cannot be flushed: {LinuxFiles.Describe(error)}", error);
    }
}
