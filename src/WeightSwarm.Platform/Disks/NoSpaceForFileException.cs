using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Platform.Disks;

/// <summary>A write to an existing file failed because its disk is full.</summary>
public sealed class NoSpaceForFileException(string path, string message) : IOException(message, Errno.NoSpace)
{
    /// <summary>The file's absolute path.</summary>
    public string Path => path;
}
