using System.Text.Json;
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
    [InlineData("--hub", "HF_TOKEN", true)]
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
            ["lab/internal", "ollama/tiny"], GetList(bulk, "skipped").Select(m => m.GetProperty("name").GetString()));
        Assert.Equal([1], GetList(bulk, "models").Select(CountFiles));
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
