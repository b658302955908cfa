using System.Net;
using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Web;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Export.Proofs;

/// <summary>A commit proof means the same on every way by which files leave the network.</summary>
public sealed class ContradictedCommitTests(ContradictedCommitFixture rig) : IClassFixture<ContradictedCommitFixture>
{
    private const string Pointer = "is a Git LFS pointer";

    [Theory]
    [InlineData("genuine", false)]
    [InlineData("changed", true)]
    [InlineData("emptied", true)]
    [InlineData("extra", true)]
    [InlineData("attached-changed", true)]
    [InlineData("attached-extra", true)]
    [InlineData("attached-stale", true)]
    public async Task EveryWayOut_RefusesOnlyAFileThatContradictsTheProof(string name, bool isRefused)
    {
        var commit = rig.Commits[name];
        var remedy = $"restore {commit.Commit.ExactName} DIR";
        foreach (var (way, get) in ListWays(commit))
        {
            var (isDelivered, text) = await get();
            var isExplained = Has(text, commit.Path) && Has(text, remedy);
            // A shelf keeps an attached commit by hash, and refuses it when it is restored.
            if (way == "archive" && commit.Commit.IsAttached) Assert.True(Has(text, commit.Path), text);
            else Assert.True(isRefused ? !isDelivered && isExplained : isDelivered, $"{way}: {text}");
        }

        var (model, good) = (commit.Commit.Model, ContradictedCommitFixture.GoodFile);
        Assert.Equal((true, name), await RequestAsync($"{rig.Gateway}/{model}/resolve/main/{good}"));
        await rig.Swarm[0].AskAsync("restore", model, CreateTarget(), "--files", good);
        await rig.Swarm[0].AskAsync("export", model, CreateTarget(), "--to", "hf-cache", "--files", good);
        Assert.Equal(isRefused ? 6 : 0, (await rig.Swarm[0].RunAsync("show", model, "--proof")).ExitCode);
        Assert.Equal(isRefused, Has(ReadSitePage(commit), "Failed:"));
    }

    [Theory]
    [InlineData("extra")]
    [InlineData("attached-changed")]
    public async Task RestoreById_GivesThePreservedFile_WithAWarning(string name)
    {
        var commit = rig.Commits[name];
        foreach (var source in new string[][] { [], ["--from", rig.Shelf], ["--from", rig.Site] })
        {
            var (id, target) = (commit.Commit.ExactName, CreateTarget());
            var (isDelivered, text) = await RunAsync(["restore", id, target, .. source]);
            Assert.True(isDelivered && Has(text, $"Warning: '{commit.Path}'") && !Has(text, "verified"), text);
            Assert.Equal(commit.Text, await File.ReadAllTextAsync(Path.Combine(target, commit.Path)));
        }
    }

    [Fact]
    public async Task LfsPointer_ComesBackWithAWarning_AndIsNeverVerified()
    {
        var commit = rig.Commits["pointer"];
        foreach (var (way, get) in ListWays(commit))
        {
            var (isDelivered, text) = await get();
            var warns = Has(text, Pointer) || Has(way, "dashboard");
            Assert.True(isDelivered && warns && !Has(text, "verified"), $"{way}: {text}");
        }
        (await rig.Swarm[0].RunAsync("show", commit.Commit.Model, "--proof")).Failed(6, "proof-refused", Pointer);
        Assert.True(Has(ReadSitePage(commit), Pointer));
    }

    [Fact]
    public async Task UnreachableProof_WithholdsNothing_UntilItArrives()
    {
        var commit = rig.Commits["unreachable"];
        foreach (var (way, get) in ListWays(commit))
        {
            var (isDelivered, text) = await get();
            Assert.True(isDelivered && !Has(text, "verified offline"), $"{way}: {text}");
        }

        new ContentAddressedStore(rig.Swarm[0].State).Put(commit.Proof);

        var url = $"{rig.Endpoint}/{commit.Commit.Model}/resolve/main/{commit.Path}";
        await rig.Swarm.UntilAsync(async () => Has((await RequestAsync(url)).Text, "contradicts"), "a refusal");
    }

    private Dictionary<string, Func<Task<(bool IsDelivered, string Text)>>> ListWays(PreservedCommit commit)
    {
        var (model, id) = (commit.Commit.Model, commit.Commit.ModelId);
        var pinned = $"{model}/resolve/{commit.Commit.Revision}/{commit.Path}";
        var digest = Hash256.Compute(Encoding.ASCII.GetBytes(commit.Text));
        return new()
        {
            ["gateway range"] = () => RequestAsync($"{rig.Gateway}/{pinned}", isRange: true),
            ["gateway"] = () => RequestAsync($"{rig.Gateway}/{pinned}"),
            ["HEAD"] = () => RequestAsync($"{rig.Endpoint}/{pinned}", HttpMethod.Head),
            ["commit"] = () => RequestAsync($"{rig.Endpoint}/{pinned}"),
            ["branch"] = () => RequestAsync($"{rig.Endpoint}/{model}/raw/main/{commit.Path}"),
            // The earlier commit rightly has the stale file, and a digest names no commit.
            ["Ollama"] = () => RequestAsync(Has(model, "stale")
                ? $"{rig.Endpoint}/{pinned}" : $"{rig.Endpoint}/v2/{model}/blobs/sha256:{digest}"),
            ["dashboard file"] = () => BrowseAsync($"/models/{id}/file?path={commit.Path}"),
            ["dashboard zip"] = () => BrowseAsync($"/models/{id}/zip"),
            ["restore"] = () => RunAsync("restore", model, CreateTarget()),
            ["archive"] = () => RunAsync("restore", model, CreateTarget(), "--archive"),
            ["disk"] = () => RunAsync("restore", model, CreateTarget(), "--from", rig.Shelf),
            ["site"] = () => RunAsync("restore", model, CreateTarget(), "--from", rig.Site),
            ["export"] = () => RunAsync("export", model, CreateTarget(), "--to", "hf-cache"),
        };
    }

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);

    private string CreateTarget() => rig.Swarm.At(Path.GetRandomFileName());

    private string ReadSitePage(PreservedCommit commit) =>
        File.ReadAllText(rig.Swarm.At("site", "models", $"{commit.Commit.ModelId}", "index.html"));

    private async Task<(bool, string)> RunAsync(params string[] command)
    {
        var result = await CommandLineUnderTest.RunAsync(
            ["--state", rig.Swarm[0].State, .. command], name => name == "WEIGHTSWARM_LISTEN" ? "127.0.0.1" : null);
        var target = command[2];
        if (result.ExitCode != 0 && Directory.Exists(target)) Assert.Empty(Directory.GetFiles(target, "*.py"));
        return (result.ExitCode == 0, result.Output + result.Error);
    }

    private async Task<(bool, string)> BrowseAsync(string path)
    {
        using var owner = new WebUser(rig.Endpoint);
        var link = new Uri((await rig.Swarm[0].AskAsync("open")).GetProperty("address").GetString()!);
        await owner.GetAsync(link.PathAndQuery);
        var page = await owner.GetAsync(path);
        return (page.Status == 200, page.Body);
    }

    private async Task<(bool, string Text)> RequestAsync(string url, HttpMethod? method = null, bool isRange = false)
    {
        using var client = new HttpClient();
        var result = (false, "");
        await rig.Swarm.UntilAsync(TryAsync, $"a response to {url}");
        return result;

        async Task<bool> TryAsync()
        {
            using var request = new HttpRequestMessage(method ?? HttpMethod.Get, url);
            if (isRange) request.Headers.Range = new(1, 2);
            using var response = await client.SendAsync(request);
            var messages = response.Headers.Where(header => header.Key is "X-Error-Message" or "X-HF-Warning")
                .SelectMany(header => header.Value).Append(await response.Content.ReadAsStringAsync());
            result = (response.IsSuccessStatusCode, string.Concat(messages));
            return response.StatusCode != HttpStatusCode.TooManyRequests;
        }
    }
}
