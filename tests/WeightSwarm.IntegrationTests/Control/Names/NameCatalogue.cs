using System.Text;
using System.Text.Json;
using WeightSwarm.IntegrationTests.Export.RealClients;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Control.Names;

/// <summary>A catalogued commit and its label in the tests. <c>Weights</c> maps paths to SHA-256 hashes.</summary>
internal sealed record LabelledCommit(string Label, string Id, HubRepository Source, Dictionary<string, string> Weights)
{
    public string Commit => Source.Commit;
}

/// <summary>One daemon with a gateway, and a catalogue in which a misread name finds another entry.</summary>
internal sealed class NameCatalogue(Swarm swarm, HubUnderTest hub, int gatewayPort) : IAsyncDisposable
{
    public const string Gpt2 = "openai-community/gpt2", OtherCase = "OpenAI-Community/GPT2", Former = "was/first";
    public const string Q4 = "m-Q4_K_M.gguf", Q8 = "m-Q8_0.gguf", Card = "README.md";

    private readonly List<LabelledCommit> _commits = [];
    private int _folders;

    public Swarm Swarm => swarm;

    public HubUnderTest Hub => hub;

    public DaemonProcess Daemon => swarm[0];

    public HttpClient Client { get; } = new();

    public string EndpointUrl => $"http://127.0.0.1:{Daemon.HttpPort}";

    public string GatewayUrl => $"http://127.0.0.1:{gatewayPort}";

    /// <summary>The first commit of each entry.</summary>
    public IEnumerable<LabelledCommit> Entries => _commits.DistinctBy(commit => commit.Id);

    /// <summary>The ID under which the endpoint serves both quantisations of lab/edited.</summary>
    public string SubstituteId { get; private set; } = "";

    public LabelledCommit this[string label] => _commits.Single(commit => commit.Label == label);

    public static async Task<NameCatalogue> StartAsync(string timings = "drill")
    {
        var port = ExternalProgram.FindFreePort();
        var start = new DaemonStart { Options = ["--gateway-port", $"{port}"] };
        var catalogue = new NameCatalogue(
            await Swarm.StartAsync(nodes: 1, copies: 1, start: start, timings: timings),
            await HubUnderTest.StartAsync(), port);
        try
        {
            await catalogue.FillAsync();
            return catalogue;
        }
        catch
        {
            await catalogue.DisposeAsync();
            throw;
        }
    }

    public static string ComputeVersion05Id(string commit) =>
        ToolStores.Hash(Encoding.ASCII.GetBytes($"main {commit}"))[..40];

    public string CreatePath() => swarm.At($"folder{_folders++}");

    public LabelledCommit GetCommit(string id, string revision) =>
        _commits.Single(commit => commit.Id == id && commit.Commit == revision.Split('+')[0]);

    /// <summary>Lists the labels of the entries that meet a condition, in the order of their addition.</summary>
    public string Label(Func<LabelledCommit, bool> condition) =>
        string.Join(' ', Entries.Where(condition).Select(entry => entry.Label));

    /// <summary>Labels JSON objects that have an entry's ID, directly or under <c>model</c>.</summary>
    public string LabelModels(IEnumerable<JsonElement> models)
    {
        var ids = models.Select(one => one.TryGetProperty("info_hash_v2", out var id)
            ? id.GetString() : one.GetProperty("model").GetProperty("info_hash_v2").GetString()).ToList();
        return Label(entry => ids.Contains(entry.Id));
    }

    /// <summary>Labels the entries that have a weight file whose hash is in a text.</summary>
    public string LabelWeights(string text) =>
        Label(entry => entry.Weights.Values.Any(hash => text.Contains(hash, StringComparison.Ordinal)));

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await hub.DisposeAsync();
        await swarm.DisposeAsync();
    }

    private async Task FillAsync()
    {
        await swarm.DonateAsync(0, "100MB");
        await AddAsync("decoy", Push("someone/gpt2", 1));

        await AddAsync("old", Push("lab/revised", 2));
        await TagAsync("old");
        hub.Branches.Clear();
        await AddAsync("new", Push("lab/revised", 3));

        await AddAsync("edited4", Push("lab/edited", 4, 5), "Q4_K_M");
        await AddAsync("edited8", Push("lab/edited", 4, 5), "Q8_0");

        var split = Push("lab/split", 6, 7);
        await AddAsync("split4", split, "Q4_K_M");
        await AddAsync("split8", split, "Q8_0");

        await AddAsync("whole", Push("lab/whole", 8, 9));

        await AddAsync("card", Push("lab/card", 10));
        await AddAsync("attached", Push("lab/card", 10));

        await AddAsync("gpt2", Push(Gpt2, 11));
        hub.Renamed[Former] = hub.Renamed[OtherCase] = Gpt2;
        await Daemon.AskAsync("add", Former, "--hub", hub.Url);
        await TagAsync("gpt2");

        await swarm.SettleAsync();
        using var info = JsonDocument.Parse(await Client.GetStringAsync($"{EndpointUrl}/api/models/lab/edited"));
        SubstituteId = info.RootElement.GetProperty("sha").GetString()!;
    }

    /// <summary>Commits a new model card, and one quantisation for each seed.</summary>
    private HubRepository Push(string name, params int[] seeds)
    {
        var folder = CreatePath();
        ToolStores.Write(Path.Combine(folder, Card), Encoding.ASCII.GetBytes($"# Card {_folders}\n"));
        foreach (var (index, seed) in seeds.Index())
            ToolStores.Write(Path.Combine(folder, index == 0 ? Q4 : Q8), TinyLlama.Create(seed));
        var repository = new HubRepository(name, folder) { Id = name.Replace('/', '-') };
        hub.Add(repository);
        return repository;
    }

    private async Task AddAsync(string label, HubRepository source, string quantisation = "")
    {
        var added = await Daemon.AskAsync("add", $"{source.Name}:{quantisation}".TrimEnd(':'), "--hub", hub.Url);
        var weights = source.Paths.Where(path => path.EndsWith($"{quantisation}.gguf", StringComparison.Ordinal))
            .ToDictionary(path => path, path => ToolStores.Hash(source.Read(path)));
        _commits.Add(new(label, added.GetProperty("model").GetProperty("info_hash_v2").GetString()!, source, weights));
    }

    private async Task TagAsync(string label)
    {
        hub.Branches["v1"] = this[label].Source;
        await Daemon.AskAsync("add", $"{this[label].Source.Name}@v1", "--hub", hub.Url);
    }
}
