namespace WeightSwarm.Benchmarks.Speed;

/// <summary>A benchmark's temporary folders, deleted on disposal.</summary>
internal sealed class Scratch : IDisposable
{
    private readonly string _root;

    public Scratch(string parent)
    {
        _root = Path.Combine(parent, $"weightswarm-speed-{Guid.NewGuid():N}");
        Directory.CreateDirectory(Work);
    }

    /// <summary>Folder for small files.</summary>
    public string Work => Path.Combine(_root, "work");

    /// <summary>Runs one fetch into a temporary folder, with a cold or warm page cache.</summary>
    public async Task<Transfer> FetchAsync(
        BenchClient client, Payload payload, int round, TimeSpan timeLimit, bool cold)
    {
        var target = Path.Combine(_root, $"{client.Name}-{round}");
        Directory.CreateDirectory(target);
        // Flush the previous run's writes so that they do not affect this measurement.
        Command.GetOutput("/bin/sync");
        var transfer = await client.FetchAsync(target, round, timeLimit, () =>
        {
            if (cold) payload.Files.Evict();
            else payload.Files.Warm();
        });
        if (!transfer.Cut) Check(payload, target);
        Directory.Delete(target, recursive: true);
        return transfer;
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    /// <summary>Compares file sizes and the last 64 bytes of every MiB with the source.</summary>
    private static void Check(Payload payload, string target)
    {
        byte[] expected = new byte[64], actual = new byte[64];
        foreach (var source in payload.Files.Files)
        {
            var copy = Path.Combine(target, Path.GetFileName(payload.Files.Folder), Path.GetFileName(source));
            using var original = File.OpenHandle(source);
            using var fetched = File.OpenHandle(copy);
            var length = RandomAccess.GetLength(original);
            var same = length == RandomAccess.GetLength(fetched);
            for (var at = (1L << 20) - 64; same && at < length; at += 1L << 20)
            {
                RandomAccess.Read(original, expected, at);
                RandomAccess.Read(fetched, actual, at);
                same = expected.AsSpan().SequenceEqual(actual);
            }
            if (!same) throw new InvalidOperationException($"{copy} differs from the seeded file");
        }
    }
}
