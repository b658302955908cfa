using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>A file that has its final length, but is still being downloaded. No byte is written twice.</summary>
/// <param name="WaitForBytes">Completes once a number of bytes at an offset have been written.</param>
/// <param name="Completed">Completes once the file has been flushed and closed, so that its times are final.</param>
internal sealed record GrowingFile(Func<long, int, Task> WaitForBytes, Task Completed)
{
    /// <summary>Reads the bytes that are not written to the file, and returns 0 for others; null if all are.</summary>
    public ByteSource? ReadUnstored { get; init; }
}
