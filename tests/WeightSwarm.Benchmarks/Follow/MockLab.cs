using System.Text;
using System.Text.Json;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Follow;

/// <summary>Creates an organisation's repositories: valid models, no two of which share their weights.</summary>
internal static class MockLab
{
    public const string Name = "lab";

    private const int LargeEvery = 20, LargeShards = 3, LargeShare = 40;

    /// <summary>
    /// Writes models whose weights total about <paramref name="bytes"/>. With <paramref name="hasLargeModels"/>, every
    /// twentieth is sharded, and those have half of the bytes. The others have one of three sizes.
    /// </summary>
    public static List<HubRepository> Create(string parent, int models, long bytes, bool hasLargeModels = true)
    {
        var shares = Enumerable.Range(1, models)
            .Select(n => hasLargeModels && n % LargeEvery == 0 ? LargeShare : 1 + n % 3).ToList();
        var unit = bytes / shares.Sum();
        return [.. shares.Select((share, n) => Write(parent, n, share == LargeShare ? LargeShards : 1, share * unit))];
    }

    /// <summary>Writes one model with a number of equal shards.</summary>
    public static HubRepository Write(string parent, int number, int shards, long bytes)
    {
        var name = $"{Name}/model-{number:0000}";
        var folder = Directory.CreateDirectory(Path.Combine(parent, name)).FullName;
        void WriteJson(string file, object value) =>
            File.WriteAllText(Path.Combine(folder, file), JsonSerializer.Serialize(value));

        var random = new Random(number);
        var files = Enumerable.Range(1, shards).ToDictionary(
            shard => $"layer{shard}.weight",
            shard => shards == 1 ? "model.safetensors" : $"model-{shard:00000}-of-{shards:00000}.safetensors");
        foreach (var (tensor, file) in files) WriteWeights(Path.Combine(folder, file), tensor, bytes / shards, random);
        if (shards > 1) WriteJson("model.safetensors.index.json", new { weight_map = files });
        WriteJson("config.json", new { model_type = "llama", num_hidden_layers = shards });
        WriteJson("tokenizer_config.json", new { model_max_length = 4096 });
        WriteJson("tokenizer.json", new { vocab = Enumerable.Range(0, 500).ToDictionary(id => $"t{id}") });
        File.WriteAllText(Path.Combine(folder, "README.md"), $"---\nlicense: apache-2.0\n---\n# {name}\n");
        var repository = new HubRepository(name, folder);
        // Otherwise the hub would hash the files while the first client is being timed.
        foreach (var path in repository.Paths) repository.GetEntry(path);
        return repository;
    }

    private static void WriteWeights(string path, string tensor, long bytes, Random random)
    {
        var header = Encoding.ASCII.GetBytes(
            $$$"""{"{{{tensor}}}":{"dtype":"U8","shape":[{{{bytes}}}],"data_offsets":[0,{{{bytes}}}]}}""");
        var data = new byte[Math.Min(bytes, 1 << 20)];
        using var file = new BinaryWriter(File.Create(path));
        file.Write(header.LongLength);
        file.Write(header);
        for (; bytes > 0; bytes -= data.Length)
        {
            random.NextBytes(data);
            file.Write(data, 0, (int)Math.Min(data.Length, bytes));
        }
    }
}
