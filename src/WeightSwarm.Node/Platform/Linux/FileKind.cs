namespace WeightSwarm.Node.Platform.Linux;

/// <summary>The type of a file system entry.</summary>
public enum FileKind
{
    /// <summary>A regular file.</summary>
    File,
    /// <summary>A folder.</summary>
    Folder,
    /// <summary>A symbolic link that was not followed.</summary>
    Link,
    /// <summary>A Unix socket.</summary>
    Socket,
    /// <summary>A device or a pipe.</summary>
    Other,
}
