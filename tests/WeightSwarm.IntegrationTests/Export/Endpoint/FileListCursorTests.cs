using System.Text;
using System.Text.Json.Nodes;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>File lists for a client that asks for the page after the last entry, like text-generation-webui.</summary>
public sealed class FileListCursorTests(PartialModelFixture node) : IClassFixture<PartialModelFixture>
{
    [Fact]
    public async Task Cursor_ContinuesAfterTheEntryThatItNames()
    {
        await node.SetFallbackAsync("");
        string[] files = ["a.bin", "a/b.bin", "c.bin"];
        foreach (var (seed, path) in files.Index())
            ModelFolder.Write(node.Swarm.At("nested"), path, 20_000, seed);
        await node.Swarm.AddAsync(0, node.Swarm.At("nested"), "acme/nested", "--force");

        await AssertPagesAsync("recursive=false", "a.bin", "a", "c.bin");
        await AssertPagesAsync("recursive=true", "a.bin", "a", "a/b.bin", "c.bin");

        async Task AssertPagesAsync(string query, params string[] paths)
        {
            var request = $"GET /api/models/acme/nested/tree/main?{query}&cursor=";
            Assert.Equal(paths, ReadPaths(await node.SendAsync(request)));
            foreach (var (index, path) in paths.Index())
                Assert.Equal(paths[(index + 1)..], ReadPaths(await node.SendAsync(request + CreateCursor(path))));
        }
    }

    [Fact]
    public async Task Cursor_ThatNamesNoEntry_IsRejected()
    {
        await node.SetFallbackAsync("");
        string[] positions = ["{", "[]", "{}", """{"file_name":7}""", """{"file_name":null}"""];
        string[] cursors = ["2", "%FF", ToBase64("\u00e9:50"), CreateCursor("absent"), .. positions.Select(Encode)];
        foreach (var cursor in cursors)
        {
            var reply = await node.SendAsync($"GET /api/models/{PartialModelFixture.Proven}/tree/main?cursor={cursor}");
            Assert.Equal((cursor, 400), (cursor, reply.Status));
            Assert.Contains("without a cursor", reply.Body, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Cursor_AppliesToTheListWithTheHubsOtherQuantisations()
    {
        await node.SetFallbackAsync(node.Hub.Url);
        ModelFolder.Write(node.Swarm.At("quants"), "m-Q4_0.gguf", 20_000, seed: 4);
        foreach (var folder in new[] { "quants", "own" })
            ModelFolder.Write(node.Swarm.At(folder), "m-Q8_0.gguf", 20_000, seed: 8);
        await node.Swarm.AddAsync(0, node.Swarm.At("own"), "acme/quants", "--force");
        node.Hub.Add(new HubRepository("acme/quants", node.Swarm.At("quants")));
        const string Request = "GET /api/models/acme/quants/tree/main?cursor=";

        var second = await node.WaitForAsync(Request + CreateCursor("m-Q8_0.gguf"), "m-Q4_0.gguf");
        Assert.Equal(["m-Q4_0.gguf"], ReadPaths(second));
        Assert.Empty(ReadPaths(await node.WaitForAsync(Request + CreateCursor("m-Q4_0.gguf"), "[]")));
    }

    private static string[] ReadPaths(EndpointReply reply) =>
        [.. JsonNode.Parse(reply.Body)!.AsArray().Select(entry => $"{entry!["path"]}")];

    private static string CreateCursor(string path) => Encode($$"""{"file_name":"{{path}}"}""");

    private static string Encode(string position) => Uri.EscapeDataString(ToBase64($"{ToBase64(position)}:50"));

    private static string ToBase64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
