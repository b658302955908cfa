namespace WeightSwarm.Platform.Linux;

/// <summary>
/// Reads the kernel's read-ahead size for a volume, typically 128 KiB. On volumes with a large size, callers should
/// rely on kernel read-ahead, which uses large pages and a third of the CPU time of explicit prefetching.
/// </summary>
public static class VolumeReadAhead
{
    /// <summary>Returns the read-ahead size in bytes, or 0 if unknown.</summary>
    /// <param name="device">A device number from <see cref="FileChangeStamp"/>.</param>
    public static long GetBytes(ulong device)
    {
        var number = string.Create(CultureInfo.InvariantCulture, $"{device >> 32}:{(uint)device}");
        try
        {
            var path = $"/sys/class/bdi/{number}/read_ahead_kb";
            // A partition's folder is inside that of its disk.
            if (!File.Exists(path) && $"/sys/dev/block/{number}" is var link && Directory.Exists(link))
                path = Path.Combine(Path.GetDirectoryName(Posix.RealPath(link))!, "queue/read_ahead_kb");
            var text = File.Exists(path) ? File.ReadAllText(path) : "";
            return long.TryParse(text.Trim(), CultureInfo.InvariantCulture, out var kib) ? kib << 10 : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }
}
