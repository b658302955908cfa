namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Damages files the way disks, accidents and other programs do.</summary>
internal static class Damage
{
    /// <summary>Flips one bit and preserves the modification time, like bit rot.</summary>
    public static void Flip(string file, long at)
    {
        var stamp = File.GetLastWriteTimeUtc(file);
        using (var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            stream.Position = at;
            var was = stream.ReadByte();
            stream.Position = at;
            stream.WriteByte((byte)(was ^ 1));
        }
        File.SetLastWriteTimeUtc(file, stamp);
    }

    /// <summary>Inverts every byte and preserves the modification time.</summary>
    public static void Invert(string file)
    {
        var stamp = File.GetLastWriteTimeUtc(file);
        var bytes = File.ReadAllBytes(file);
        for (var at = 0; at < bytes.Length; at++) bytes[at] ^= 0xFF;
        using (var stream = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            stream.Write(bytes);
        File.SetLastWriteTimeUtc(file, stamp);
    }

    /// <summary>Punches a hole, so that the range reads as zeros.</summary>
    public static async Task PunchAsync(string file, long at, long bytes) => (await RunResult.RunAsync(
        "fallocate", ["--punch-hole", "--offset", $"{at}", "--length", $"{bytes}", file])).Succeeded();

    /// <summary>Truncates the file to the given length.</summary>
    public static void Truncate(string file, long bytes)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        stream.SetLength(bytes);
    }
}
