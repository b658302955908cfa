using System.Globalization;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>
/// How far the system reads ahead by itself on a volume. It does so in large pages, at a third of the processor time
/// that the same bytes take when a program asks for them ahead; but on most disks only for 128 KiB.
/// </summary>
internal static class VolumeReadAhead
{
    /// <summary>Bytes; 0 where the system does not say.</summary>
    /// <param name="device">Of <see cref="FileStamp"/>.</param>
    public static long Bytes(ulong device)
    {
        var number = string.Create(CultureInfo.InvariantCulture, $"{device >> 32}:{(uint)device}");
        return Read($"/sys/class/bdi/{number}/read_ahead_kb") ?? OfPartition($"/sys/dev/block/{number}") ?? 0;
    }

    private static long? OfPartition(string link)
    {
        try
        {
            // A partition lies in the folder of its disk.
            return Directory.Exists(link)
                ? Read(Path.Combine(Path.GetDirectoryName(Posix.RealPath(link))!, "queue/read_ahead_kb"))
                : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static long? Read(string path)
    {
        try
        {
            var text = File.Exists(path) ? File.ReadAllText(path) : "";
            return long.TryParse(text.Trim(), CultureInfo.InvariantCulture, out var kib) ? kib << 10 : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
