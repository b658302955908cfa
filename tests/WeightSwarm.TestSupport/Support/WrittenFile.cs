using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Support;

/// <summary>Prepares a file that a test has written for use by a daemon.</summary>
public static class WrittenFile
{
    /// <summary>
    /// Waits until no process has the file open for writing. A process that another test is starting shares this one's
    /// descriptors until its exec, and <c>add</c> would see a writer.
    /// </summary>
    public static void WaitUntilClosed(string path)
    {
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
        Eventually.TrueBlocking(
            () => LinuxFileSyscalls.HasWriter(file) != true, TimeSpan.FromSeconds(30), () => $"{path} has a writer");
    }
}
