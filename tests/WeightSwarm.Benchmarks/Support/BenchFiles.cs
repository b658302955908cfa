using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks;

/// <summary>A benchmark's input files, with control over whether they are in the page cache.</summary>
internal sealed class BenchFiles : IDisposable
{
    private const int Seed = 20260101;

    /// <summary>
    /// Writes equally sized weight files. Unless there is one shard or <paramref name="weightsOnly"/> is set, adds the
    /// small files typical of a model repository.
    /// </summary>
    public BenchFiles(string parent, string name, int shards, long bytes, bool weightsOnly = false)
    {
        Root = Path.Combine(parent, $"weightswarm-bench-{Guid.NewGuid():N}");
        Folder = Path.Combine(Root, name);
        Directory.CreateDirectory(Folder);
        var random = new Random(Seed);
        for (var i = 1; i <= shards; i++)
            Write($"model-{i:00000}-of-{shards:00000}.safetensors", bytes / shards, random);
        if (shards == 1 || weightsOnly) return;
        Write("config.json", 700, random);
        Write("README.md", 3000, random);
        Write("tokenizer.json", 1_800_000, random);
    }

    /// <summary>The parent of <see cref="Folder"/>.</summary>
    public string Root { get; }

    public string Folder { get; }
    public long Bytes => Files.Sum(file => new FileInfo(file).Length);
    public string[] Files => Directory.GetFiles(Folder);

    /// <summary>Reads all files into the page cache.</summary>
    public void Warm()
    {
        var buffer = new byte[1 << 20];
        foreach (var file in Files)
        {
            using var stream = File.OpenRead(file);
            while (stream.Read(buffer) > 0)
            {
            }
        }
    }

    /// <summary>Evicts the files from the page cache. As root, drops the whole cache.</summary>
    public void Evict()
    {
        Command.GetOutput("/bin/sync");
        if (Privileges.CanUseNamespaces) File.WriteAllText("/proc/sys/vm/drop_caches", "1");
        else Array.ForEach(Files, file => Command.GetOutput("/bin/dd", $"if={file}", "iflag=nocache", "count=0"));
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private void Write(string name, long bytes, Random random)
    {
        var buffer = new byte[1 << 20];
        using var stream = new FileStream(Path.Combine(Folder, name), FileMode.CreateNew);
        for (; bytes > 0; bytes -= buffer.Length)
        {
            random.NextBytes(buffer);
            stream.Write(buffer, 0, (int)Math.Min(buffer.Length, bytes));
        }
    }
}
