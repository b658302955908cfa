using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>The requests of <c>ollama pull</c>.</summary>
public sealed class OllamaRegistryTests
{
    private const string Registry = "/v2/org/m-GGUF";

    [Fact]
    public async Task Pull_GetsTheQuantisationWithItsLayers_OrAClearError()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        string[] names =
        [
            "m-Q8_0.gguf", "mmproj-F16.gguf", "template", "m-Q4_K_M.gguf", "m-F16-00001-of-00002.gguf",
            "m-F16-00002-of-00002.gguf",
        ];
        var hashes = names.Select((name, seed) => ModelFolder.Write(swarm.At("model"), name, 20_000, seed))
            .Select(path => $"sha256:{ModelFolder.ComputeSha256(path)}").ToList();
        await swarm.AddAsync(0, swarm.At("model"), "org/m-GGUF", "--force");
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{swarm[0].HttpPort}") };
        client.DefaultRequestHeaders.UserAgent.ParseAdd("ollama/0.24.0");

        using var manifest = JsonDocument.Parse(await client.GetStringAsync($"{Registry}/manifests/q8_0"));
        var layers = manifest.RootElement.GetProperty("layers").EnumerateArray().ToList();
        Assert.Equal(hashes[..3], layers.Select(GetDigest));
        foreach (var digest in layers.Append(manifest.RootElement.GetProperty("config")).Select(GetDigest))
        {
            using var blob = await client.GetAsync($"{Registry}/blobs/{digest}");
            var bytes = await client.GetByteArrayAsync(blob.Headers.Location ?? throw new IOException("no Location"));
            Assert.Equal(digest, $"sha256:{Convert.ToHexStringLower(SHA256.HashData(bytes))}");
        }
        await AssertDefaultTagIsNotGuessedAsync(swarm, client);
        Assert.Contains(
            hashes[3], await client.GetStringAsync($"{Registry}/manifests/latest"), StringComparison.Ordinal);
        foreach (var (path, message) in new[]
            { ("manifests/F16", "split GGUF"), ("manifests/Q2_K", "Q8_0"), ("blobs/sha256:0", "digest") })
        {
            using var error = await client.GetAsync($"{Registry}/{path}");
            Assert.Equal(HttpStatusCode.BadRequest, error.StatusCode);
            Assert.Contains(message, await error.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    private static async Task AssertDefaultTagIsNotGuessedAsync(Swarm swarm, HttpClient client)
    {
        foreach (var (seed, tag) in new[] { (10, "8b"), (11, "1b") })
        {
            var weights = CreateGguf(seed);
            ToolStores.Ollama(
                swarm.At(tag), $"registry.ollama.ai/library/tiny/{tag}", ("model", weights), ("draft", CreateGguf(1)));
            (await CommandLineUnderTest.RunAsync(
                ["--state", swarm[0].State, "adopt", "ollama/tiny", "--yes", "--licence", "mit"],
                name => name == "OLLAMA_MODELS" ? swarm.At(tag) : null)).Succeeded();
            using var tagged = await client.GetAsync($"/v2/ollama/tiny/manifests/{tag}");
            using var latest = await client.GetAsync("/v2/ollama/tiny/manifests/latest");
            Assert.Equal((true, tag == "8b"), (tagged.IsSuccessStatusCode, latest.IsSuccessStatusCode));
            Assert.Contains("image.draft", await tagged.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    /// <summary>Creates a GGUF file with one F32 tensor of eight elements, and no metadata.</summary>
    private static byte[] CreateGguf(int seed)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write("GGUF"u8);
        writer.Write(3);
        foreach (var number in new[] { 1L, 0L, 1L }) writer.Write(number); // Tensors, metadata keys, name length.
        writer.Write("w"u8);
        writer.Write(1);
        writer.Write(8L);
        writer.Write(new byte[4 + 8 + 7]); // Type, offset, padding.
        for (var i = 0; i < 8; i++) writer.Write((float)seed);
        return bytes.ToArray();
    }

    private static string GetDigest(JsonElement layer) => layer.GetProperty("digest").GetString()!;
}
