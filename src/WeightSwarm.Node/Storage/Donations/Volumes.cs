using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>The volume that a folder lies on.</summary>
/// <param name="TotalBytes">Its size.</param>
/// <param name="FreeBytes">Free for this process; excludes what the file system keeps for root.</param>
/// <param name="Device">The same for all folders that share its space, and while it stays mounted; may be another after
/// that.</param>
/// <param name="WhyNotWritable">Null when the folder can be written to; else the reason in words.</param>
internal sealed record VolumeFacts(long TotalBytes, long FreeBytes, ulong Device, string? WhyNotWritable)
{
    /// <summary>Whether it is mounted read-only, for this process at least.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// What stays free for the owner: 2 % of the volume, at most 5 GiB, so that a small volume is not all reserve.
    /// </summary>
    public long ReserveBytes => Math.Min(5L << 30, TotalBytes / 50);
}

/// <summary>Answers for volumes. May be called from any thread.</summary>
internal interface IVolumes
{
    /// <summary>
    /// The volume of an existing folder; null when the folder is not there or its volume does not answer.
    /// </summary>
    VolumeFacts? Of(string folder);

    /// <summary>
    /// Whether a file that is written to in one place takes room for that alone; else it takes its whole length. Writes
    /// a small file to find out.
    /// </summary>
    /// <exception cref="IOException">It cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not write there.</exception>
    bool KeepsHoles(string folder);
}

/// <summary>The volumes of this machine.</summary>
internal sealed class LinuxVolumes : IVolumes
{
    /// <inheritdoc/>
    public VolumeFacts? Of(string folder)
    {
        try
        {
            if (FileFacts.Of(folder) is not { Kind: FileKind.Folder }) return null;
            var (total, free) = Posix.SpaceOf(folder);
            return new VolumeFacts(total, free, FileSystems.NumberOf(folder), Posix.WhyNotWritable(folder))
            {
                IsReadOnly = Posix.IsReadOnly(folder),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
    /// <inheritdoc/>
    public bool KeepsHoles(string folder) => SparseFiles.AreKeptIn(folder);
}
