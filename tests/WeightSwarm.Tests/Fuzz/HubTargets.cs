using System.Net;
using System.Text;
using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Simulation.Fuzz;
using WeightSwarm.Tests.Import.Sites;

namespace WeightSwarm.Tests.Fuzz;

/// <summary>Fuzz targets for the parsers of URLs and of data from hubs, origins and HTTP clients.</summary>
internal static class HubTargets
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    public static readonly string[] JsonTokens =
    [
        "\\ud800", "\\u0000", "9223372036854775807", "99999999999", "-", "e999", "null", "[", "{", "\"\":", "../", "\"",
        "\"private\":true,", "\"lfs\":7,",
    ];

    private static readonly string[] _urlTokens =
    [
        "xn--", "\u00fc", "\u200d", "\u3002", "\uff0f", "%", "%00", "%2F", "%ff", "@", ":", "[", "]", "::1", "//", "\\",
        "..", "?", "#", " ", "99999", "file:", "refs/pr/", new('a', 70),
    ];

    private static readonly NodeKey _siteKey = NodeKey.Generate();
    private static readonly Uri _from = new("https://hub.example/org/m/resolve/main/w.bin");
    private static readonly HubModelReference _reference = new(HubServerUrl.Public, "org/m", "");
    private static readonly DaemonOptions _options = new() { StateFolder = "/nowhere" };
    private static readonly HubAddRequest _request = new("org/m", new());

    public static IEnumerable<FuzzTarget> Create() =>
    [
        Url("model-url", ReadModelUrl, "https://huggingface.co/org/m/blob/main/q/w%20a.gguf?download=true",
            "hf://org/m@v1/w.bin", "http://hub.example:8080/org/m/tree/refs/pr/1", "git@hf.co:org/m.git"),
        Url("origin-url", ReadOrigin, "https://hub.example/org/m/resolve/main/", "http://[::1]:80/a"),
        Url("redirect", ReadRedirect, "https://cdn.example/a?X-Amz-Expires=3600&Expires=1", "/b?se=2030-01-01", "//c"),
        Url("magnet", text => MagnetLink.Parse(text) is not null,
            $"magnet:?xt=urn:btih:{Commit}&tr=http%3A%2F%2Ft.example%2Fa&x.pe=10.0.0.1:6881&x.pe=[::1]:1"),
        Url("endpoint-request",
            text => HubRequestPath.Parse(HubRequestPath.GetSegments(text)) is not null,
            "/org/m/resolve/refs%2Fpr%2F1/a/b.bin?x=1", "/api/models/org/m/tree/main/a"),
        Url("range-request", text => ByteRange.Parse(text, 1000) is not null, "bytes=0-99", "bytes=-5", "bytes=9-"),
        Url("origin-headers", ReadHeaders,
            "Content-Range: bytes 0-99/1000\nContent-Length: 100\nContent-Type: a/b\nContent-Encoding: identity\n"
                + "Retry-After: 5\nRateLimit: \"api\";r=0;t=5\nLink: <https://hub.example/a?cursor=1>; rel=\"next\""),
        Json("hub-model", ReadModel, $$"""
            {"id":"org/m","sha":"{{Commit}}","gated":"auto","tags":["license:mit"],
             "cardData":{"license":["other"],"license_name":"own","base_model":"org/b","tags":["x"]} }
            """),
        Json("hub-listing", row => RepositoryLister.Read(row), $$"""
            {"id":"org/m","sha":"{{Commit}}","gated":false,"likes":3,"createdAt":"2024-04-15T10:00:00.000Z",
             "tags":["license:mit"],"cardData":{"license":["other"],"license_name":"own"} }
            """),
        Url("follow-source", text => Accepts(() => FollowSource.Parse(text, "")),
            "org/m-*", "https://huggingface.co/collections/org/all-0123?x=1"),
        Url("site-url", text => Accepts(() => _ = new Uri(SiteAddress.Parse(text).Root, SiteLayout.Catalogue).IdnHost),
            $"https://site.example/a/index.html#key={SiteCatalogueCodec.GetFingerprint([])}", "http://[::1]:80"),
        CreateSiteCatalogue(),
        Json("hub-files", ReadFiles, $$"""
            [{"type":"file","path":"a/w.bin","size":9,"oid":"{{Commit}}","lfs":{"oid":"ab","size":9} },
             {"type":"file","path":"c.json","size":1},{"type":"directory","path":"a"}]
            """),
    ];

    /// <summary>Signs every input, as a hostile publisher would, to reach the code behind the signature.</summary>
    private static FuzzTarget CreateSiteCatalogue()
    {
        const int BodyOffset = 142;
        var body = SiteCatalogueCodec.Write(SiteCatalogueCodecTests.Sample, _siteKey)[BodyOffset..];
        return new("site-catalogue", [body], bytes => SiteCatalogueCodec.Read(Sign(bytes), out _) is not null)
        {
            Tokens = JsonTokens,
        };

        static byte[] Sign(byte[] bytes) =>
            [.. "{\"signature\":\""u8, .. Encoding.ASCII.GetBytes(Convert.ToHexString(_siteKey.Sign(bytes))), .. bytes];
    }

    private static FuzzTarget Url(string name, Func<string, bool> read, params string[] samples) =>
        new(name, [.. samples.Select(Encoding.UTF8.GetBytes)], bytes => read(Encoding.UTF8.GetString(bytes)))
        {
            Tokens = _urlTokens,
        };

    private static FuzzTarget Json(string name, Action<JsonElement> read, string sample) =>
        new(name, [Encoding.UTF8.GetBytes(sample)], bytes => Accepts(() =>
        {
            using var json = HubJsonParser.Parse(bytes);
            read(json.RootElement);
        }))
        {
            Tokens = JsonTokens,
        };

    /// <summary>These two exceptions are the documented rejections.</summary>
    private static bool Accepts(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (Exception e) when (e is CommandException or JsonException)
        {
            return false;
        }
    }

    private static bool ReadModelUrl(string text) => Accepts(() =>
    {
        _ = HubReferenceDetector.IsModelReference(text);
        var choice = HubModelReference.Parse(text, "", "", _options, ownPort: 1);
        _ = choice.Hub.GetInfoUrl(choice.Model, choice.Revision).IdnHost;
        _ = choice.FilterToken("token");
    });

    private static bool ReadOrigin(string text) => OriginUrl.Parse(text, out _) is { } origin
        && (origin.GetFileUrl("a b/c").IdnHost + origin.Host + origin.Server + origin.GetWebSeedUrl("main")).Length > 0;

    private static bool ReadRedirect(string text) => HttpRedirectPolicy.GetTarget(_from, text, out _) is { } to
        && (to.IdnHost + to.PathAndQuery + to.GetLeftPart(UriPartial.Authority)).Length > 0
        && HttpRedirectPolicy.GetLifetimeMs(to, 0) > 0;

    private static bool ReadHeaders(string text)
    {
        using var response = new HttpResponseMessage(HttpStatusCode.PartialContent);
        foreach (var header in text.Split('\n').Select(line => line.Split(": ", 2)).Where(parts => parts.Length == 2))
            _ = response.Headers.TryAddWithoutValidation(header[0], header[1])
                || response.Content.Headers.TryAddWithoutValidation(header[0], header[1]);
        _ = RetryAfterParser.GetDelayMs(response.Headers, DateTimeOffset.UnixEpoch);
        var range = new ByteRange(0, 99);
        return Accepts(() => HubClient.GetNextPageUrl(response, _from))
            && HttpRangeResponseValidator.Validate(response, range, "w.bin", 1000, DateTimeOffset.UnixEpoch) is null
            && HttpRangeResponseValidator.GetLastOffset(response, range) <= range.Last;
    }

    private static void ReadModel(JsonElement json) => HubAddPlan.Create(
        _request, _reference,
        HubJsonParser.ReadModel(json, _reference, hasToken: true) with { Files = [new("w.bin", 1, "", "")] });

    private static void ReadFiles(JsonElement json) =>
        HubAddPlan.Create(
            _request, _reference,
            new HubModel("org/m", Commit, [], "", false, HubJsonParser.ReadFiles(json, _reference)));
}
