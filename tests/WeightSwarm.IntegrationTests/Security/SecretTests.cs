using System.Text.Json;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary>Tokens, keys, other users' files and private work are not published or sent elsewhere.</summary>
public sealed class SecretTests(LoneDonor donor) : IClassFixture<LoneDonor>
{
    private readonly Swarm _swarm = donor.Swarm;

    [Theory]
    [InlineData("url", "", false)]
    [InlineData("url", "HF_TOKEN", false)]
    [InlineData("url", "HF_ENDPOINT", true)]
    [InlineData("name", "HF_ENDPOINT", true)]
    [InlineData("name", "HF_ENDPOINT HF_TOKEN HF_HUB_DISABLE_IMPLICIT_TOKEN", false)]
    [InlineData("--hub", "", false)]
    [InlineData("--hub", "HF_TOKEN", false)]
    public async Task Token_IsSentOnlyToIntendedServer(string form, string variables, bool isSent)
    {
        ToolStores.Write(_swarm.At("home", "token"), "saved"u8.ToArray());
        var folder = ModelFolder.Create(_swarm.At($"token {form} {variables}"), seed: 1, shards: 1, 20_000);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/t", folder));
        string[] model = form == "url" ? [$"{hub.Url}/org/t"] : form == "name" ? ["org/t"] : ["org/t", form, hub.Url];

        await AskAsync(["add", .. model, "--dry-run"], name => name == "HF_HOME" ? _swarm.At("home")
            : !variables.Split(' ').Contains(name) ? null : name == "HF_ENDPOINT" ? hub.Url : "1");

        Assert.Equal(isSent, hub.Log.Any(line => line.EndsWith(" token", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("open", false)]
    [InlineData("gated", true)]
    [InlineData("closed-files", true)]
    public async Task Token_ReachesAnotherHub_OnlyAfterItHasAsked(string name, bool isSent)
    {
        var folder = ModelFolder.Create(_swarm.At($"asks-{name}"), seed: 50 + name.Length, shards: 1, 20_000);
        await using var hub = await HubUnderTest.StartAsync(
            new HubRepository($"asks/{name}", folder) { IsGated = name == "gated" });
        hub.Misbehave = request =>
        {
            var isRefused = name == "closed-files" && request.Context.Request.Headers.Authorization.Count == 0
                && request.Context.Request.Path.Value!.Contains("/resolve/", StringComparison.Ordinal);
            if (isRefused) request.Response.StatusCode = 401;
            return Task.FromResult(isRefused);
        };

        await AskAsync(["add", $"asks/{name}", "--hub", hub.Url], key => key == "HF_TOKEN" ? hub.Token : null);

        var withToken = hub.Log.Select(line => line.EndsWith(" token", StringComparison.Ordinal)).ToList();
        Assert.Equal((false, isSent), (withToken[0], withToken.Contains(true)));
    }

    [Fact]
    public async Task Download_LeavesOutSecrets_AlsoOfLaterCommits_UnlessIncluded()
    {
        var folder = _swarm.At("leaky");
        GeneratedRepository.WriteWeights(folder, "model.safetensors", new Random(60));
        GeneratedRepository.Write(folder, ".env", "DB_PASSWORD=hunter2");
        GeneratedRepository.Write(folder, "config.json", "{}");
        var first = new HubRepository("org/leaky", folder);
        var cache = first.ToCache(_swarm.At("leaky-cache"));
        await using var hub = await HubUnderTest.StartAsync(first);

        Assert.Contains("'.env'", $"{await AddAsync("--dry-run")}", StringComparison.Ordinal);
        var added = await AddAsync();
        Assert.Equal(2, CountFiles(added));
        Assert.Contains("'.env'", $"{added.GetProperty("notes")}", StringComparison.Ordinal);
        Assert.True((await AddAsync()).GetProperty("preserved").GetBoolean());
        Assert.Equal(GetId(added), GetId(await _swarm[0].AskAsync("add", cache)));
        Assert.Equal(3, CountFiles(await AddAsync("--include", ".env")));

        GeneratedRepository.Write(folder, "config.json", $"{{\"token\": \"hf_{new string('k', 34)}\"}}");
        File.Delete(Path.Combine(folder, ".env"));
        hub.Add(new HubRepository("org/leaky", folder));
        Assert.Equal(1, CountFiles(await AddAsync()));
        // The later commit would not load.
        var main = (await _swarm[0].AskAsync("show", "org/leaky")).GetProperty("model");
        Assert.Equal(first.Commit, main.GetProperty("revision").GetString());

        Task<JsonElement> AddAsync(params string[] more) =>
            _swarm[0].AskAsync(["add", "org/leaky", "--hub", hub.Url, .. more]);

        static string GetId(JsonElement result) => $"{result.GetProperty("model").GetProperty("info_hash_v2")}";
    }

    [Fact]
    public async Task CommitMessage_WithASecret_IsNotPublishedInAProof()
    {
        var folder = ModelFolder.Create(_swarm.At("message"), seed: 65, shards: 1, 20_000);
        await using var hub = await HubUnderTest.StartAsync(
            new HubRepository("org/message", folder, Message: $"Use hf_{new string('k', 34)}"));

        var added = await _swarm[0].AskAsync("add", "org/message", "--hub", hub.Url);

        Assert.Contains("message contains", $"{added.GetProperty("notes")}", StringComparison.Ordinal);
        Assert.NotEqual(0, (await _swarm[0].RunAsync("show", "org/message", "--proof")).ExitCode);
    }

    [Fact]
    public async Task GatedDependency_IsAddedOnlyWithGated()
    {
        var folder = _swarm.At("adapter");
        GeneratedRepository.WriteWeights(folder, "adapter_model.safetensors", new Random(70));
        GeneratedRepository.Write(folder, "adapter_config.json", "{\"base_model_name_or_path\": \"big/base\"}");
        var gated = new HubRepository("big/base", ModelFolder.Create(_swarm.At("base"), 71, 1, 20_000));
        await using var hub = await HubUnderTest.StartAsync(new("lab/adapter", folder), gated with { IsGated = true });
        string[] add = ["add", "lab/adapter", "--hub", hub.Url, "--with-needed"];

        await AskAsync(add, name => name == "HF_TOKEN" ? hub.Token : null);
        Assert.Equal(3, (await _swarm[0].RunAsync("show", "big/base")).ExitCode);
        await AskAsync([.. add, "--gated"], name => name == "HF_TOKEN" ? hub.Token : null);
        await _swarm[0].AskAsync("show", "big/base");
    }

    [Theory]
    [InlineData("adopt")]
    [InlineData("add")]
    public async Task WholeCache_SharesOnlyWhatIsShownToBePublic(string command)
    {
        var cache = _swarm.At($"whole-{command}");
        var (open, closed, gated, deleted) = (Cache("open"), Cache("closed"), Cache("gated"), Cache("deleted"));
        await using var hub = await HubUnderTest.StartAsync(
            open, closed with { IsPrivate = true }, gated with { IsGated = true });

        Assert.Empty(await RunAsync(cache, hub.Url, isOffline: true));
        Assert.Empty(hub.Log);
        Assert.Empty(await RunAsync(cache, $"http://127.0.0.1:{_swarm[0].HttpPort}"));
        Assert.Equal([open.Name], await RunAsync(cache, hub.Url));
        Assert.DoesNotContain(hub.Log, line => line.EndsWith(" token", StringComparison.Ordinal));
        Assert.Equal([deleted.Name, open.Name], await RunAsync($"{cache}/models--{command}--deleted", hub.Url));

        HubRepository Cache(string name)
        {
            var folder = _swarm.At($"{command}-{name}");
            GeneratedRepository.WriteWeights(folder, "m.safetensors", new Random((command + name).Sum(c => c)));
            GeneratedRepository.Write(folder, "README.md", $"---\nlicense: mit\n---\n{command} {name}");
            var repository = new HubRepository($"{command}/{name}", folder);
            GeneratedRepository.WaitUntilClosed(repository.ToCache(cache));
            return repository;
        }

        async Task<IEnumerable<string>> RunAsync(string path, string endpoint, bool isOffline = false)
        {
            var variables = new Dictionary<string, string>
            {
                ["HF_ENDPOINT"] = endpoint,
                ["HF_TOKEN"] = hub.Token,
                ["HF_HUB_OFFLINE"] = isOffline ? "1" : "0",
            };
            var result = await CommandLineUnderTest.RunAsync(
                ["--state", _swarm[0].State, command, path, "--yes"], variables.GetValueOrDefault);
            Assert.Equal(path == cache, result.Error.Contains($"{command}/closed ", StringComparison.Ordinal));
            return (await _swarm[0].ListAsync("revision")).Select(row => row.Split(' ')[0])
                .Where(name => name.StartsWith($"{command}/", StringComparison.Ordinal)).Order();
        }
    }

    [Fact]
    public async Task FineTune_WithTheNameAndSizesOfAPublicModel_IsNotShared()
    {
        // The search hashes only smaller files, so this one is told apart when it is added.
        ModelFolder.Write(_swarm.At("tuned-hub"), "model.bin", 17 * ModelFolder.MiB, seed: 80);
        ModelFolder.Write(_swarm.At("tuned", "org--tuned"), "model.bin", 17 * ModelFolder.MiB, seed: 81);
        GeneratedRepository.WaitUntilClosed(_swarm.At("tuned"));
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/tuned", _swarm.At("tuned-hub")));

        var adopted = await AskAsync(
            ["adopt", _swarm.At("tuned"), "--yes", "--licence", "MIT"], name => name == "HF_ENDPOINT" ? hub.Url : null);

        Assert.Empty(GetList(adopted, "models"));
        Assert.Contains("hashed", $"{Assert.Single(GetList(adopted, "skipped"))}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web.key", "-s")]
    [InlineData("node.key", "-s")]
    [InlineData("web.key", "-P")]
    [InlineData("", "-s")]
    public async Task Add_RejectsLinksToDaemonFiles(string name, string linkKind)
    {
        await _swarm[0].AskAsync("open");
        var target = Path.Combine(_swarm[0].State, name.Length > 0 ? name : "below/file");
        if (name.Length == 0) ToolStores.Write(target, [1]);
        var folder = ModelFolder.Create(_swarm.At($"link-{name}{linkKind}"), seed: 2, shards: 1, 1000);
        (await RunResult.RunAsync("ln", [linkKind, target, $"{folder}/.x"])).Succeeded();
        string[] add = ["add", folder, "--name", "org/link", "--licence", "MIT", "--include", ".x"];

        (await _swarm[0].RunAsync(add)).Failed(5, "daemon-file", "--exclude .x");
        await _swarm[0].AskAsync([.. add, "--exclude", ".x", "--dry-run"]);
    }

    [NamespaceFact]
    public async Task Add_RejectsFilesCallerCannotRead()
    {
        File.SetUnixFileMode(_swarm.At(), (UnixFileMode)0b111_101_101);
        var folder = ModelFolder.Create(_swarm.At("others"), seed: 3, shards: 1, 1000);
        var secret = ModelFolder.Write(_swarm.At("closed"), "secret", 100, seed: 4);
        File.CreateSymbolicLink($"{folder}/notes.dat", secret);

        await AssertAsync(folderMode: 0b111_101_101, fileMode: 0b110_000_000, isAllowed: false);
        await AssertAsync(folderMode: 0b111_000_000, fileMode: 0b110_100_100, isAllowed: false);
        await AssertAsync(folderMode: 0b111_101_000, fileMode: 0b110_100_000, isAllowed: true);
        // An ACL that names the caller and grants nothing: u::rw-, u:65534:---, g::r--, m::r--, o::r--.
        (await RunResult.RunAsync("/usr/bin/python3", [
            "-c", "import os, sys; os.setxattr(sys.argv[1], 'system.posix_acl_access', bytes.fromhex(sys.argv[2]))",
            secret, "02000000 01000600ffffffff 02000000feff0000 04000400ffffffff 10000400ffffffff 20000400ffffffff",
        ])).Succeeded();
        await AssertAsync(folderMode: 0b111_101_101, fileMode: 0b110_100_100, isAllowed: false);

        async Task AssertAsync(int folderMode, int fileMode, bool isAllowed)
        {
            File.SetUnixFileMode(_swarm.At("closed"), (UnixFileMode)folderMode);
            File.SetUnixFileMode(secret, (UnixFileMode)fileMode);
            // The group grants access to the control socket; the capability allows running a program in root's home
            // folder.
            var result = await RunResult.RunAsync("setpriv", [
                "--reuid=65534", "--regid=65534", "--groups=0", "--inh-caps=+dac_read_search",
                "--ambient-caps=+dac_read_search", ProgramUnderTest.Path, "--state", _swarm[0].State, "--json", "add",
                folder, "--name", "org/others", "--licence", "MIT", isAllowed ? "--dry-run" : "--yes",
                "--include", "notes.dat",
            ]);
            if (isAllowed) result.Succeeded();
            else result.Failed(5, "not-yours", secret, "65534");
        }
    }

    [Fact]
    public async Task BulkAdoption_SkipsPrivateModelsUnlessNamed()
    {
        var store = _swarm.At("store");
        // A GGUF file of version 3 without tensors or metadata.
        byte[] weights = [.. "GGUF"u8, 3, .. new byte[27]];
        ToolStores.Ollama(store, "registry.ollama.ai/library/tiny/1b", ("model", weights));
        ToolStores.Ollama(
            store, "registry.ollama.ai/library/tiny/mine", ("model", weights), ("system", "private"u8.ToArray()));
        var manifest = $"{store}/manifests/registry.ollama.ai/library/tiny/mine";
        File.WriteAllText(manifest, File.ReadAllText(manifest).Replace("\"size\"", "\"from\":\"tiny:1b\",\"size\""));
        var repository = new HubRepository("lab/internal", ModelFolder.Create(_swarm.At("lab"), 6, 1, 20_000));
        await using var hub = await HubUnderTest.StartAsync(repository with { IsPrivate = true });
        var other = File.ReadAllBytes(ModelFolder.Write(_swarm.At(), "w", 9000, seed: 5));
        ToolStores.Hub(_swarm.At("cache"), repository.Name, repository.Commit, [("pytorch_model.bin", other)]);
        var variables = new Dictionary<string, string>
        {
            ["OLLAMA_MODELS"] = store,
            ["HF_HUB_CACHE"] = _swarm.At("cache"),
            ["HF_ENDPOINT"] = hub.Url,
            ["HF_TOKEN"] = "t",
        };

        var bulk = await AdoptAsync("--yes");
        Assert.Equal(
            ["lab/internal", "ollama/tiny", "ollama/tiny"],
            GetList(bulk, "skipped").Select(m => m.GetProperty("name").GetString()));
        Assert.Empty(GetList(bulk, "models"));
        Assert.Equal([1], GetList(await AdoptAsync("ollama/tiny"), "models").Select(CountFiles));
        Assert.Empty(GetList(await AdoptAsync("--yes", store), "models"));
        Assert.Empty(GetList(await AdoptAsync("ollama/tiny"), "models"));
        Assert.Equal([2], GetList(await AdoptAsync("ollama/tiny@mine"), "models").Select(CountFiles));

        Task<JsonElement> AdoptAsync(params string[] more) =>
            AskAsync(["adopt", "--licence", "MIT", .. more], variables.GetValueOrDefault);
    }

    private static int CountFiles(JsonElement result) => result.GetProperty("model").GetProperty("files").GetInt32();

    private static List<JsonElement> GetList(JsonElement json, string name) =>
        [.. json.GetProperty(name).EnumerateArray()];

    private async Task<JsonElement> AskAsync(string[] command, Func<string, string?> environment) =>
        (await CommandLineUnderTest.RunAsync(["--state", _swarm[0].State, "--json", .. command], environment))
            .Succeeded().Json;
}
