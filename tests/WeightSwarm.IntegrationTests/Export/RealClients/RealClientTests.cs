using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.RealClients;

/// <summary>The real <c>hf</c> CLI, llama.cpp and Ollama, taken through add, load, export and adopt.</summary>
[Trait("takes", "long")]
public sealed class RealClientTests : IAsyncLifetime
{
    private const string Model = "acme/Tiny-GGUF", Q4 = "Tiny-Q4_K_M.gguf", Q8 = "Tiny-Q8_0.gguf";
    private const string Template = "user {{ .Prompt }} assistant";

    // Only for downloads from the test hub, which lists Xet hashes but has no Xet storage.
    private const string WithoutXet = "HF_HUB_DISABLE_XET=1";

    private Swarm _swarm = null!;
    private HubRepository _repository = null!;

    private string Endpoint => $"http://127.0.0.1:{_swarm[1].HttpPort}";

    public async ValueTask InitializeAsync()
    {
        _swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        ToolStores.Write(_swarm.At("hub", Q4), TinyLlama.Create(4));
        ToolStores.Write(_swarm.At("hub", Q8), TinyLlama.Create(8));
        await File.WriteAllTextAsync(_swarm.At("hub", "README.md"), "---\nlicense: apache-2.0\n---\n");
        await File.WriteAllTextAsync(_swarm.At("hub", "template"), Template);
        await File.WriteAllTextAsync(_swarm.At("hub", "params"), """{"temperature":0,"num_predict":24}""");
        _repository = new HubRepository(Model, _swarm.At("hub"));
        await _swarm.DonateAsync(1, "100MB");
    }

    public async ValueTask DisposeAsync() => await _swarm.DisposeAsync();

    [RealClientFact]
    public async Task Hf_DownloadsFromTheEndpoint_AndFindsAnExportOffline()
    {
        await AddFromHubAsync();
        var online = CreateHome("online");
        await online.UseEndpointAsync(_swarm[1]);
        ModelFolder.AssertSame(_repository.Folder, await online.RunAsync("hf", "download", Model, "--quiet"));

        var offline = CreateHome("offline");
        await offline.AskAsync(_swarm[1], "export", Model, "--to", "hf-cache");
        offline.Variables["HF_HUB_OFFLINE"] = "1";
        var snapshot = await offline.RunAsync("hf", "download", Model, "--quiet");
        Assert.Equal(_repository.Commit, Path.GetFileName(snapshot));
        ModelFolder.AssertSame(_repository.Folder, snapshot);
    }

    [RealClientFact]
    public async Task Hf_WithTheHubsFileListInItsCache_NamesTheMissingSetting_AndLoadsWithEnv()
    {
        await AddFromHubAsync();
        var home = CreateHome("home");
        await using (var hub = await HubUnderTest.StartAsync(_repository))
        {
            hub.Misbehave = AddFileHeaders;
            await home.RunAsync($"HF_ENDPOINT={hub.Url}", WithoutXet, "hf", "download", Model, "--include", Q4);
        }

        // While one of the client's threads looks for hf_xet, the others take it for missing, and do not use Xet.
        var error = await home.RunAsync(
            $"HF_ENDPOINT={Endpoint}", "sh", "-c", $"! hf download {Model} --max-workers 1 2>&1");
        Assert.Contains("set HF_HUB_DISABLE_XET=1", error, StringComparison.Ordinal);

        await home.UseEndpointAsync(_swarm[1]);
        ModelFolder.AssertSame(_repository.Folder, await home.RunAsync("hf", "download", Model, "--quiet"));
    }

    [RealClientFact]
    public async Task Hf_DownloadWithoutCard_IsAdoptedWithTheHubsLicence_AndLoadsAfterTheHubIsGone()
    {
        var owner = CreateHome("owner");
        await using (var hub = await HubUnderTest.StartAsync(_repository))
        {
            hub.Misbehave = AddFileHeaders;
            owner.Variables["HF_ENDPOINT"] = hub.Url;
            await owner.RunAsync(WithoutXet, "hf", "download", Model, Q4);
            var adopted = GetAdopted(await owner.AskAsync(_swarm[0], "adopt", "--yes"));
            Assert.Equal($"{Model} Apache-2.0", $"{adopted.GetProperty("name")} {adopted.GetProperty("licence")}");
        }
        await _swarm.WaitForCopiesAsync(_swarm[1], Model, 2);

        var reader = CreateHome("reader");
        await reader.UseEndpointAsync(_swarm[1]);
        var file = await reader.RunAsync("hf", "download", Model, Q4, "--revision", _repository.Commit, "--quiet");
        Assert.Equal(_repository.Read(Q4), await File.ReadAllBytesAsync(file));
    }

    [RealClientFact]
    public async Task LlamaCpp_RunsTheChosenQuantisation_FromTheEndpointAndFromAnExport()
    {
        await AddFromHubAsync();
        var online = CreateHome("online");
        var q4 = await CompleteAsync(online, "-m", _swarm.At("hub", Q4));
        var q8 = await CompleteAsync(online, "-m", _swarm.At("hub", Q8));
        Assert.NotEqual(q4, q8);

        online.Variables["MODEL_ENDPOINT"] = $"{Endpoint}/";
        Assert.Equal(q8, await CompleteAsync(online, "-hf", $"{Model}:Q8_0"));
        var found = Assert.Single((await online.AskAsync(_swarm[0], "adopt", "--scan")).GetProperty("models")
            .EnumerateArray());
        Assert.Equal($"{Model}@{_repository.Commit}", found.GetProperty("catalogued_as").GetString());

        var offline = CreateHome("offline");
        await offline.AskAsync(_swarm[1], "export", Model, "--to", "hf-cache", "--files", Q4);
        Assert.Equal(q4, await CompleteAsync(offline, "-hf", $"{Model}:Q4_K_M", "--offline"));
    }

    [RealClientFact]
    public async Task LlamaCpp_RunsASplitGguf_ExportedByItsFirstShard()
    {
        var home = CreateHome("home");
        Directory.CreateDirectory(_swarm.At("split"));
        await home.RunAsync(
            "llama-gguf-split", "--split-max-tensors", "6", _swarm.At("hub", Q4), _swarm.At("split", "Tiny-Q4_K_M"));
        await _swarm.AddAsync(0, _swarm.At("split"), Model);

        await home.AskAsync(_swarm[0], "export", Model, "--to", "hf-cache", "--files", "*-00001-of-*");

        Assert.Equal(
            await CompleteAsync(home, "-m", _swarm.At("hub", Q4)),
            await CompleteAsync(home, "-hf", $"{Model}:Q4_K_M", "--offline"));
    }

    [RealClientFact]
    public async Task Ollama_AnswersTheSame_AfterAdoptAndExportOnAnotherNode()
    {
        var (owner, reader) = (CreateHome("owner"), CreateHome("reader"));
        await using var original = await OllamaServer.StartAsync(owner);
        await CreateInOllamaAsync(owner, "tiny:1b", Q4, "SYSTEM be brief");

        GetAdopted(await owner.AskAsync(_swarm[0], "adopt", "ollama/tiny", "--licence", "MIT"));
        await _swarm.WaitForCopiesAsync(_swarm[1], "ollama/tiny", 2);
        await reader.AskAsync(_swarm[1], "export", "ollama/tiny", "--to", "ollama");

        await using var restored = await OllamaServer.StartAsync(reader);
        Assert.Equal(await original.GenerateAsync("tiny:1b"), await restored.GenerateAsync("tiny:1b"));
        Assert.Equal(Template, await reader.RunAsync("ollama", "show", "tiny:1b", "--template"));
        Assert.Equal("be brief", await reader.RunAsync("ollama", "show", "tiny:1b", "--system"));
    }

    [RealClientFact]
    public async Task Ollama_RunsAnExportedHubModel_WithTheRepositorysTemplate()
    {
        await AddFromHubAsync();
        var home = CreateHome("home");
        var exported = await home.AskAsync(_swarm[1], "export", Model, "--to", "ollama", "--files", Q8);

        await using var ollama = await OllamaServer.StartAsync(home);
        var answer = await ollama.GenerateAsync(exported.GetProperty("name").GetString()!);
        await CreateInOllamaAsync(home, "reference", Q8);
        Assert.Equal(await ollama.GenerateAsync("reference"), answer);
    }

    [RealClientFact]
    public async Task Ollama_PullsAQuantisationFromTheEndpoint_AndItsCopyIsRecognised()
    {
        await AddFromHubAsync();
        var home = CreateHome("home");
        await using var ollama = await OllamaServer.StartAsync(home);
        var name = $"127.0.0.1:{_swarm[1].HttpPort}/{Model}:Q8_0";

        await home.RunAsync("ollama", "pull", "--insecure", name);

        var found = Assert.Single((await home.AskAsync(_swarm[0], "adopt", "--scan")).GetProperty("models")
            .EnumerateArray());
        Assert.Equal($"{Model}@{_repository.Commit}", found.GetProperty("catalogued_as").GetString());
        await CreateInOllamaAsync(home, "reference", Q8);
        Assert.Equal(await ollama.GenerateAsync("reference"), await ollama.GenerateAsync(name));
    }

    private ClientHome CreateHome(string name) => new(_swarm.At(name));

    private static JsonElement GetAdopted(JsonElement result) =>
        Assert.Single(result.GetProperty("models").EnumerateArray()).GetProperty("model");

    /// <summary>Adds the model on the first node and waits for the second to hold it. The hub is then gone.</summary>
    private async Task AddFromHubAsync()
    {
        await _swarm.DonateAsync(0, "100MB");
        await using (var hub = await HubUnderTest.StartAsync(_repository))
            await _swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        await _swarm.WaitForCopiesAsync(_swarm[1], Model, 2);
    }

    /// <summary>Adds the headers from which <c>hf</c> learns a large file's hash and size.</summary>
    internal static Task<bool> AddFileHeaders(HubRequest request)
    {
        if (request.Area != "resolve") return Task.FromResult(false);
        request.Response.Headers["X-Linked-Etag"] = $"\"{ToolStores.Hash(request.Content)}\"";
        request.Response.Headers["X-Linked-Size"] = request.Content.Length.ToString(CultureInfo.InvariantCulture);
        return Task.FromResult(false);
    }

    // The server is used because llama-completion may exit before it has printed its last tokens.
    private static async Task<string> CompleteAsync(ClientHome home, params string[] model)
    {
        var port = ExternalProgram.FindFreePort();
        await using var server = home.Start(["llama-server", .. model, "--host", "127.0.0.1", "--port", $"{port}"]);
        await server.WaitForPortAsync(port);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        client.BaseAddress = new Uri($"http://127.0.0.1:{port}");
        await Eventually.True(IsReadyAsync, TimeSpan.FromSeconds(60), () => server.Output);
        using var response =
            await client.PostAsJsonAsync("completion", new { prompt = "hello", n_predict = 24, temperature = 0 });
        var text = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("content").GetString()!;
        Assert.Matches("^[a-z ]{20,}$", text);
        return text;

        async Task<bool> IsReadyAsync()
        {
            using var health = await client.GetAsync(new Uri("health", UriKind.Relative));
            return health.IsSuccessStatusCode;
        }
    }

    private async Task CreateInOllamaAsync(ClientHome home, string name, string weights, string more = "")
    {
        await File.WriteAllTextAsync(
            Path.Combine(home.Folder, "Modelfile"),
            $"FROM {_swarm.At("hub", weights)}\nTEMPLATE \"{Template}\"\nPARAMETER temperature 0\n" +
            $"PARAMETER num_predict 24\n{more}\n");
        await home.RunAsync("ollama", "create", name);
    }
}
