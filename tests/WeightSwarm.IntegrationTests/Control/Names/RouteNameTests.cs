using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Control.Names;

/// <summary>Every form of a name means the same on every HTTP route as it does to the commands.</summary>
public sealed partial class RouteNameTests : IAsyncLifetime
{
    private const string NotFound = "404";

    private static readonly string[] _weights = [NameCatalogue.Q4, NameCatalogue.Q8];

    private NameCatalogue All { get; set; } = null!;

    private NameMatrix Matrix { get; set; } = null!;

    public async ValueTask InitializeAsync()
    {
        All = await NameCatalogue.StartAsync();
        Matrix = new NameMatrix(All);
    }

    public async ValueTask DisposeAsync() => await All.DisposeAsync();

    [Fact]
    public async Task EveryRoute_ServesWhatTheNameMeans()
    {
        await CheckHuggingFaceAsync("endpoint", All.EndpointUrl);
        await CheckHuggingFaceAsync("gateway", All.GatewayUrl);
        await CheckOllamaAsync(All.EndpointUrl);
        await CheckDashboardAsync();

        Matrix.AssertCorrect();
    }

    private async Task CheckHuggingFaceAsync(string server, string url)
    {
        // These paths have no place for a URL, a cache folder or a quantisation.
        Task CheckAsync(string route, Func<NameForm, string?> expect, Func<string, Task<string>> observe) =>
            Matrix.CheckAsync(
                $"{server} {route}",
                form => form.Text.Contains(':') || form.Text.Contains("--", StringComparison.Ordinal) ? null
                    : form.Text.Contains('@') && !route.Contains("REV", StringComparison.Ordinal) ? null
                    : form.IsError ? NotFound : expect(form),
                name => observe(url + route
                    .Replace("REV", Uri.EscapeDataString($"{name}@main".Split('@')[1]), StringComparison.Ordinal)
                    .Replace("NAME", name.Split('@')[0], StringComparison.Ordinal)));
        Task CheckCommitAsync(string route, Func<JsonNode, JsonNode?> read) => CheckAsync(
            route, ExpectCommitId, address => SendAsync(address, body => $"{read(JsonNode.Parse(Decode(body))!)}"));

        await CheckCommitAsync("/api/models/NAME", json => json["sha"]);
        await CheckCommitAsync("/api/models/NAME/revision/REV", json => json["sha"]);
        await CheckCommitAsync("/api/models/NAME/commits/REV", json => json[0]!["id"]);
        await CheckCommitAsync("/api/models/NAME/refs", json => json["branches"]![0]!["targetCommit"]);
        await CheckAsync("/api/models/NAME/auth-check", _ => "allowed", address => SendAsync(address, _ => "allowed"));
        await CheckAsync("/api/models/NAME/tree/REV", form => form.Covers, address => SendAsync(address, LabelBody));
        await CheckAsync("/api/models/NAME/paths-info/REV", form => form.Covers, async address =>
        {
            using var paths = new FormUrlEncodedContent(_weights.Select(path => KeyValuePair.Create("paths", path)));
            return await SendAsync(address, LabelBody, paths);
        });
        await CheckAsync("/NAME/resolve/REV/", form => form.Covers, DownloadWeightsAsync);
        await CheckAsync("/NAME/raw/REV/", form => form.Covers, DownloadWeightsAsync);
    }

    // Ollama always sends ORG/MODEL, and cannot name a revision. A gateway has no such route.
    private Task CheckOllamaAsync(string url) => Matrix.CheckAsync(
        "/v2/NAME",
        form => form.Text.Split('/').Length != 2 || form.Text.Contains('@') ? null
            : form.IsError ? $"400|{NotFound}" : form.Covers.Replace(' ', '|'),
        async name =>
        {
            var (parts, digest) = ($"{name}:latest".Split(':'), "");
            var listed = await SendAsync($"{url}/v2/{parts[0]}/manifests/{parts[1]}", body =>
            {
                digest = $"{JsonNode.Parse(Decode(body))!["layers"]![0]!["digest"]}";
                return LabelBody(body);
            });
            if (digest.Length > 0)
                Assert.Equal(listed, await SendAsync($"{url}/v2/{parts[0]}/blobs/{digest}", LabelBody));
            return listed;
        });

    // The dashboard's buttons send only IDs, so they have no rows.
    private async Task CheckDashboardAsync()
    {
        var signIn = new Uri((await All.Daemon.AskAsync("open")).GetProperty("address").GetString()!);
        using var signedIn = await All.Client.GetAsync(All.EndpointUrl + signIn.PathAndQuery);
        var home = All.EndpointUrl + signedIn.Headers.GetValues("Refresh").Single().Split("url=")[1];
        string GetUrl(string name) => $"{home}models/{Uri.EscapeDataString(name)}";
        // Here, a bare ID means the entry's latest commit.
        static string ExpectPage(NameForm form) => form.IsError ? NotFound
            : form is { IsId: true, Commit: "card" } ? "attached" : form.Commit.Replace(' ', '|');
        static string ExpectWeights(NameForm form) => form.Covers == "card" ? form.Covers : ExpectPage(form);

        await Matrix.CheckAsync("/models/NAME", ExpectPage, name => SendAsync(GetUrl(name), body => All.GetCommit(
            ZipLink().Match(Decode(body)).Groups[1].Value, RevisionRow().Match(Decode(body)).Groups[1].Value).Label));
        await Matrix.CheckAsync("/models/NAME/zip", ExpectWeights, name => SendAsync($"{GetUrl(name)}/zip", LabelZip));
        await Matrix.CheckAsync(
            "/models/NAME/file", ExpectWeights, name => DownloadWeightsAsync($"{GetUrl(name)}/file?path="));
        await Matrix.CheckAsync(
            "/models/NAME/file of the card",
            form => form.Covers == "card" ? Decode(All[ExpectPage(form)].Source.Read(NameCatalogue.Card)) : null,
            name => SendAsync($"{GetUrl(name)}/file?path={NameCatalogue.Card}", Decode));

        await All.Swarm.UntilAsync(
            async () => All.LabelModels((await All.Daemon.AskAsync("history")).GetProperty("events").EnumerateArray())
                == All.Label(_ => true),
            "the history");
        // The page shows no IDs, so the row compares the names in its events.
        await Matrix.CheckAsync(
            "/history?model=NAME",
            form => form.IsError ? "" : form.Matches is { } found ? Join(found.Split(' ').Select(GetName)) : null,
            name => SendAsync($"{All.EndpointUrl}/history?model={Uri.EscapeDataString(name)}", body =>
                Join(EventSubject().Matches(Decode(body)).Select(one => one.Groups[1].Value))));

        static string Join(IEnumerable<string> all) => string.Join(' ', all.Distinct().Order(StringComparer.Ordinal));

        string GetName(string label) =>
            All[label].Source.Name + label[^1] switch { '4' => ":Q4_K_M", '8' => ":Q8_0", _ => "" };
    }

    // A client that asks for a whole substitute ID files the reply under it. Without one, it asks for main.
    private string ExpectCommitId(NameForm form) =>
        form.IsSubstitute && form.Text.Split('@')[1] is { Length: 40 } asked ? asked
        : form is { IsId: true, Commit: "card" } ? All["attached"].Commit
        : form.Covers.Contains(' ') && !form.IsSplit ? All.SubstituteId : All[form.Commit.Split(' ')[0]].Commit;

    private async Task<string> DownloadWeightsAsync(string prefix)
    {
        List<string> found = [];
        foreach (var path in _weights) found.Add(await SendAsync(prefix + path, LabelBody));
        return string.Join(' ', found.Where(one => one != NotFound).Distinct().DefaultIfEmpty(NotFound));
    }

    /// <summary>Returns a failed request's status, or else what <paramref name="read"/> finds in the body.</summary>
    private async Task<string> SendAsync(string url, Func<byte[], string> read, HttpContent? posted = null)
    {
        using var response = await (posted is null ? All.Client.GetAsync(url) : All.Client.PostAsync(url, posted));
        var (status, body) = ($"{(int)response.StatusCode}", await response.Content.ReadAsByteArrayAsync());
        Matrix.Log($"{url}: {status} {Decode(body).Split("<main")[^1]}");
        return response.IsSuccessStatusCode ? read(body) : status;
    }

    /// <summary>Labels a weight file, or a listing or Git LFS pointer that has the hashes of some.</summary>
    private string LabelBody(byte[] body) => All.LabelWeights($"{ToolStores.Hash(body)} {Decode(body)}");

    private string LabelZip(byte[] body)
    {
        using var archive = new ZipArchive(new MemoryStream(body));
        return All.LabelWeights(string.Join(' ', archive.Entries.Select(entry =>
        {
            using var content = entry.Open();
            return Convert.ToHexStringLower(SHA256.HashData(content));
        })));
    }

    private static string Decode(byte[] body) =>
        Array.IndexOf(body, (byte)0) >= 0 ? "(binary)" : Encoding.UTF8.GetString(body);

    [GeneratedRegex("/models/([0-9a-f]{64})[^\"/]*/zip")]
    private static partial Regex ZipLink();

    [GeneratedRegex(">Revision<.*?([0-9a-f]{40})", RegexOptions.Singleline)]
    private static partial Regex RevisionRow();

    [GeneratedRegex("<td><b><bdi>([^<]+)")]
    private static partial Regex EventSubject();
}
