using System.Collections.Concurrent;
using System.Net.Http.Json;
using Microsoft.AspNetCore.Http;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Export.Endpoint.PartialModelFixture;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>The endpoint's responses for unpreserved files and models, with and without a fallback.</summary>
public sealed class PartialModelTests(PartialModelFixture node) : IClassFixture<PartialModelFixture>
{
    private const string Python = "User-Agent: unknown/None; hf_hub/1.32.0";

    private string Commit => node.Repository.Commit;

    [Theory]
    [InlineData(Proven, Template, false, true)]
    [InlineData(Proven, "onnx/model.onnx", false, false)]
    [InlineData(Proven, "adapter_config.json", true, false)]
    [InlineData(Unproven, Template, false, false)]
    [InlineData(Unproven, "adapter_config.json", false, false)]
    public async Task MissingFile_HasTheCommitHeader_OnlyIfProvenAbsent(
        string model, string path, bool isAbsent, bool warns)
    {
        await node.SetFallbackAsync("");
        var reply = await node.SendAsync($"HEAD /{model}/resolve/main/{path}");
        Assert.Equal(
            (404, "EntryNotFound", isAbsent ? Commit : "", warns),
            (reply.Status, reply["X-Error-Code"], reply["X-Repo-Commit"], reply["X-HF-Warning"].Length > 0));
    }

    [Fact]
    public async Task WithoutFallback_ListingsAreNotCacheable_AndErrorsNameTheSetting()
    {
        await node.SetFallbackAsync("");
        var requests = node.Hub.Log.Count;
        foreach (var model in new[] { Proven, Unproven })
            Assert.Contains(
                "\"xetHash\":\"\"",
                (await node.SendAsync($"GET /api/models/{model}/tree/{Commit}?recursive=true", Python)).Body,
                StringComparison.Ordinal);
        var unknown = await node.SendAsync($"GET /api/models/{Uncatalogued}");
        Assert.Equal("RepoNotFound", unknown["X-Error-Code"]);
        Assert.Contains("hub.fallback", unknown.Body, StringComparison.Ordinal);
        Assert.Equal(requests, node.Hub.Log.Count);
    }

    [Fact]
    public async Task CataloguedModel_HasPipelineTag_AndPassesOnlyTheReadAuthCheck()
    {
        await node.SetFallbackAsync("");
        Assert.Contains(
            "\"pipeline_tag\":\"translation\"", (await node.SendAsync($"GET /api/models/{Proven}")).Body,
            StringComparison.Ordinal);
        Assert.Equal(200, (await node.SendAsync($"GET /api/models/{Proven}/auth-check")).Status);
        Assert.Equal(403, (await node.SendAsync($"GET /api/models/{Proven}/auth-check/write")).Status);
        Assert.Equal(404, (await node.SendAsync($"GET /api/models/{Uncatalogued}/auth-check")).Status);
    }

    [Fact]
    public async Task Fallback_LoadsUncataloguedModel_OnlyWithTheClientsToken()
    {
        await node.SetFallbackAsync(node.Hub.Url);
        var (files, token) = ($"GET /{Uncatalogued}/resolve/main", $"Authorization: Bearer {node.Hub.Token}");

        var small = await node.SendAsync($"{files}/{Template}", token);
        Assert.Equal((200, Commit, "{{ messages }}"), (small.Status, small["X-Repo-Commit"], small.Body));
        Assert.Equal("GatedRepo", (await node.SendAsync($"{files}/{Template}"))["X-Error-Code"]);
        var large = await node.SendAsync($"{files}/model.safetensors", token);
        Assert.Equal((302, "localhost"), (large.Status, new Uri(large["Location"]).Host));
        Assert.Equal(
            $"<{node.Client.BaseAddress}api/models/{Uncatalogued}/tree/main?recursive=true&cursor=2>; rel=\"next\"",
            (await node.SendAsync($"GET /api/models/{Uncatalogued}/tree/main"))["Link"]);
        Assert.DoesNotContain(Uncatalogued, (await node.SendAsync("GET /api/models")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fallback_CompletesCataloguedCommit_UntilTheHubLosesIt()
    {
        await node.SetFallbackAsync(node.Hub.Url);
        var paths = new ConcurrentQueue<string>();
        node.Hub.Misbehave = request =>
        {
            paths.Enqueue(request.Context.Request.Path);
            return Task.FromResult(false);
        };
        var (template, tree) = ($"GET /{Proven}/resolve/main/{Template}", $"GET /api/models/{Proven}/tree/main");

        Assert.Equal(200, (await node.SendAsync($"GET /{Proven}/resolve/main/model.safetensors")).Status);
        Assert.Equal(404, (await node.SendAsync($"GET /{Proven}/resolve/main/adapter_config.json")).Status);
        await node.WaitForAsync(template, "{{ messages }}");
        Assert.Equal(
            $"/{Proven}/resolve/{Commit}/{Template}",
            paths.First(path => path.Contains("/resolve/", StringComparison.Ordinal)));
        var page = (await node.WaitForAsync($"{tree}?cursor=2", "onnx/model.onnx")).Body;
        Assert.DoesNotContain("xetHash", page, StringComparison.Ordinal);

        foreach (var status in new[] { 401, 404, 500 })
        {
            node.Hub.Misbehave = request => Task.FromResult((request.Response.StatusCode = status) > 0);
            var missing = await node.SendAsync(template);
            Assert.Equal(("EntryNotFound", ""), (missing["X-Error-Code"], missing["X-Repo-Commit"]));
            Assert.Contains("model.safetensors", (await node.SendAsync(tree)).Body, StringComparison.Ordinal);
        }
        node.Hub.Misbehave = request => request.Response.WriteAsync("<html>").ContinueWith(
            _ => true, TaskScheduler.Default);
        Assert.Contains("model.safetensors", (await node.SendAsync(tree)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task PathsInfo_ThatTheHubRejects_ListsThePreservedFiles()
    {
        await node.SetFallbackAsync(node.Hub.Url);
        var url = $"/api/models/{Proven}/paths-info/main";
        using var form = new FormUrlEncodedContent([new("paths", "model.safetensors"), new("paths", Template)]);
        using var json = JsonContent.Create(new { paths = new[] { "model.safetensors", Template } });
        // The test hub lacks this route, so the node must read each body a second time.
        foreach (var body in new HttpContent[] { form, json })
        {
            using var response = await node.Client.PostAsync(url, body);
            Assert.Contains("model.safetensors", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Fallback_ListsUnpreservedFilesOfGatedModel_OnlyToClientsWithAccess()
    {
        await node.SetFallbackAsync(node.Hub.Url);
        node.Hub.Add(node.Repository with { Name = Unproven, IsGated = true });
        var tree = $"GET /api/models/{Unproven}/tree/main";
        Assert.DoesNotContain(Template, (await node.SendAsync(tree)).Body, StringComparison.Ordinal);
        await node.WaitForAsync(tree, Template, $"Authorization: Bearer {node.Hub.Token}");
    }

    [Fact]
    public async Task Fallback_AddsOtherQuantisations_IfTheHubHasTheSameModel()
    {
        await node.SetFallbackAsync(node.Hub.Url);
        ModelFolder.Write(node.Swarm.At("quants"), "m-Q4_0.gguf", 20_000, seed: 4);
        ModelFolder.Write(node.Swarm.At("quants"), "m-Q8_0.gguf", 20_000, seed: 8);
        foreach (var (name, seed) in new[] { ("same", 8), ("namesake", 9) })
        {
            ModelFolder.Write(node.Swarm.At(name), "m-Q8_0.gguf", 20_000, seed);
            await node.Swarm.AddAsync(0, node.Swarm.At(name), $"acme/{name}", "--force");
        }
        var repository = new HubRepository("acme/same", node.Swarm.At("quants"));
        node.Hub.Add(repository);
        node.Hub.Add(repository with { Name = "acme/namesake" });

        var listing = await node.WaitForAsync("GET /api/models/acme/same/tree/main", "m-Q4_0.gguf");
        Assert.Contains("m-Q8_0.gguf", listing.Body, StringComparison.Ordinal);
        Assert.NotEqual(repository.Commit, listing["X-Repo-Commit"]);
        await node.Swarm.UntilAsync(
            async () => await node.SendAsync("HEAD /acme/same/resolve/main/m-Q4_0.gguf") is { Status: 302 } file
                && file["X-Repo-Commit"] == listing["X-Repo-Commit"],
            "a redirect with the node's revision");
        Assert.DoesNotContain(
            "Q4_0", (await node.SendAsync("GET /api/models/acme/namesake/tree/main")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NameWithoutOrganisation_MatchesAnyModel_OnlyWithoutFallback()
    {
        await node.SetFallbackAsync("");
        Assert.Equal(200, (await node.SendAsync("GET /api/models/proven")).Status);
        await node.SetFallbackAsync(node.Hub.Url);
        Assert.Equal("no such page", (await node.SendAsync("GET /api/models/proven"))["X-Error-Message"]);
    }

    [Fact]
    public async Task Fallback_ForwardsUnknownReads_AndRelaysXetHeaders()
    {
        await node.SetFallbackAsync(node.Hub.Url);
        node.Hub.Misbehave = request =>
        {
            request.Response.Headers["X-Xet-Access-Token"] = "read";
            return Task.FromResult(true);
        };

        // The message is the test hub's.
        Assert.Equal("no such page", (await node.SendAsync("GET /api/kernels/acme/k/refs"))["X-Error-Message"]);
        Assert.Equal("no such page", (await node.SendAsync("GET /kernels/acme/k/resolve/main/a"))["X-Error-Message"]);
        Assert.Equal(405, (await node.SendAsync("POST /api/kernels/acme/k/commit/main")).Status);
        var token = await node.SendAsync($"GET /api/models/{Uncatalogued}/tree/main");
        Assert.Equal("read", token["X-Xet-Access-Token"]);
    }

    [Fact]
    public async Task Fallback_DoesNotForwardWritesBrowsersOrOtherPages()
    {
        await node.SetFallbackAsync(node.Hub.Url);
        var requests = node.Hub.Log.Count;
        Assert.Equal(405, (await node.SendAsync($"POST /api/models/{Uncatalogued}")).Status);
        Assert.Equal(404, (await node.SendAsync($"GET /api/models/{Uncatalogued}", "Sec-Fetch-Site: none")).Status);
        Assert.Equal(404, (await node.SendAsync($"GET /{Uncatalogued}/info/refs")).Status);
        Assert.Equal(requests, node.Hub.Log.Count);
    }

    [Fact]
    public async Task Fallback_ThatLeadsBackToTheNode_IsAnError()
    {
        var own = node.Client.BaseAddress!.AbsoluteUri;
        await node.SetFallbackAsync(own);
        Assert.Equal(508, (await node.SendAsync($"GET /api/models/{Uncatalogued}")).Status);
        Assert.Equal(200, (await node.SendAsync($"GET /api/models/{Proven}")).Status);

        await node.SetFallbackAsync(node.Hub.Url);
        node.Hub.Misbehave = request =>
        {
            request.Response.Redirect($"{own}api/models/{Uncatalogued}");
            return Task.FromResult(true);
        };
        Assert.Equal(508, (await node.SendAsync($"GET /api/models/{Uncatalogued}")).Status);
    }
}
