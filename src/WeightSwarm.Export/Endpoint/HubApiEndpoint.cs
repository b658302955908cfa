using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Follow;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// A read-only, Hugging Face-compatible endpoint, so that tools need only this node's address in <c>HF_ENDPOINT</c>.
/// Thread-safe.
/// </summary>
public sealed class HubApiEndpoint(
    ServedModelLibrary library, ModelFileRequestHandler files, InferenceTaskMetadataReader tasks,
    OllamaRegistryHandler? ollama, HubFallbackProxy fallback, ChosenHubs? hubs)
{
    /// <summary>Maximum bytes buffered for a client, so that disk reads overlap with sending.</summary>
    public const int ReadAheadBytes = 4 << 20;

    private const int MaxListed = 1000;

    /// <summary>Whether a request is for this endpoint, rather than for a page whose address was mistyped.</summary>
    public static bool IsAddressed(HttpRequest request) => !CrossSiteRequestDetector.WantsPage(request)
        || (HubRequestPath.GetSegments(request) is var parts
            && (parts[0] == "api" || OllamaRegistryHandler.IsRoute(parts) || HubRequestPath.Parse(parts) is not null));

    /// <summary>Answers one request. Expected failures become error responses.</summary>
    public async Task HandleAsync(HttpContext context)
    {
        try
        {
            await HandleLocalAsync(context);
        }
        catch (Exception e) when (e is ModelEndpointException or IOException or UnauthorizedAccessException)
        {
            var error = e as ModelEndpointException
                ?? ModelEndpointException.Unavailable($"cannot read the data right now: {e.Message}");
            await HubResponseWriter.WriteErrorAsync(context, error);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client disconnected.
        }
    }

    private async Task HandleLocalAsync(HttpContext context)
    {
        var request = context.Request;
        if (CrossSiteRequestDetector.IsCrossSite(request))
            throw new ModelEndpointException(
                StatusCodes.Status403Forbidden, "",
                "web pages on other sites may not use this node; paste the URL into the address bar, or use curl");
        context.Response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        var parts = HubRequestPath.GetSegments(request);
        try
        {
            await RouteAsync(context, parts);
        }
        catch (ModelEndpointException error) when (error.IsUncatalogued)
        {
            if (!fallback.IsEnabled && ProxiedHubRoutes.IsForwardable(parts))
                throw error.WithRemedy(SuggestAdding(error) + HubFallbackProxy.Remedy);
            if (!error.IsUnknownRevision || !await fallback.ForwardAsync(context)) throw;
        }
    }

    private string SuggestAdding(ModelEndpointException error) =>
        error.Addable is { } missing && hubs is not null
            ? $"to preserve that revision, run `{hubs.FormatAddCommand(missing)}`; " : "";

    /// <summary>Answers a request without checking who sent it.</summary>
    /// <exception cref="ModelEndpointException">The error to send instead.</exception>
    internal async Task RouteAsync(HttpContext context, string[] parts)
    {
        var method = context.Request.Method;
        var isRead = HttpMethods.IsGet(method) || HttpMethods.IsHead(method)
            || (HttpMethods.IsPost(method) && ProxiedHubRoutes.IsPathsInfo(parts));
        if (!isRead) throw CreateReadOnlyError(StatusCodes.Status405MethodNotAllowed);
        await fallback.PrepareAsync(context);
        if (ollama is not null && OllamaRegistryHandler.IsRoute(parts)) await ollama.HandleAsync(context, parts);
        else if (HubRequestPath.Parse(parts) is { } target) await HandleModelAsync(context, target);
        else await HandleOtherAsync(context, parts);
    }

    private async Task HandleModelAsync(HttpContext context, HubRequestPath target)
    {
        var cancellation = context.RequestAborted;
        if (target.Operation is "refs" or "auth-check")
        {
            var revisions = await library.GetBranchesAsync(target.Model, cancellation);
            if (target.Path.Length > 0) throw CreateReadOnlyError(StatusCodes.Status403Forbidden);
            // llama.cpp takes main's commit from this list.
            if (revisions[0].IsOffMain && target.Operation == "refs"
                && await fallback.TryForwardAsync(context, new(HubRequestPath.GetSegments(context.Request))))
                return;
            await (target.Operation == "refs"
                ? HubResponseWriter.WriteJsonAsync(
                    context, json => HubApiJsonWriter.WriteRefs(json, revisions))
                : HubResponseWriter.WriteBytesAsync(context, "text/plain", "OK"u8.ToArray()));
            return;
        }
        var named = await library.FindAsync(
            target.Model, target.Revision.Length > 0 ? target.Revision : "main", cancellation);
        // A client stores a file under the ID that it is told, and records that ID as main. An ID of its own keeps the
        // file apart from the current weights, and `adopt` from moving main back.
        if (!target.IsApi
            && named.Earlier.FirstOrDefault(one => one.File.Path == target.Path) is (var old, var file, false))
            named = ModelRevision.List([old])[0] with { Commit = SubstituteCommitId.Create(old.Id, [file]) };
        try
        {
            var revision = await library.OpenAsync(named, cancellation);
            var isForwarded = revision.MayLackQuantisations
                ? await TryForwardQuantisationAsync(context, revision, target)
                : await NeedsHubAsync(context, revision, target) && await TryForwardAsync(context, named, target);
            if (isForwarded) return;
            if (target.IsApi) await HandleApiAsync(context, revision, target);
            else await files.HandleAsync(context, revision, target);
        }
        catch (ModelEndpointException error) when (error.IsUnavailable && !context.Response.HasStarted)
        {
            if (await TryForwardAsync(context, named, target)) return;
            if (await library.SuggestEarlierAsync(named.Best, cancellation) is not { Length: > 0 } earlier) throw;
            throw error.WithRemedy(earlier);
        }
    }

    /// <summary>Whether the request may concern files that exist on Hugging Face but were not catalogued.</summary>
    private static async Task<bool> NeedsHubAsync(
        HttpContext context, ServedModelRevision revision, HubRequestPath target) => target.Operation switch
        {
            "" or "revision" => revision.IsPartial,
            "tree" when target.Path.Length == 0 => revision.IsPartial,
            "paths-info" => (await ReadPathsAsync(context)).Paths.Any(revision.MayOmit),
            "commits" => false,
            // A client that got a listing or a redirect from Hugging Face needs its Xet token.
            "xet-read-token" => true,
            _ => revision.MayOmit(target.Path),
        };

    // Upstream branches may have moved on, and a client must not get files of two commits.
    private async Task<bool> TryForwardAsync(
        HttpContext context, ModelRevision revision, HubRequestPath target)
    {
        // The hub does not know a substitute, but it may have each of its files.
        var isSubstituteFile = revision.Commit != revision.BaseCommit && !target.IsApi;
        var commit = revision.Earlier.FirstOrDefault(one => isSubstituteFile && one.File.Path == target.Path)?.Commit.Id
            ?? revision.BaseCommit;
        return (isSubstituteFile || ServedModelRevision.IsGitCommit(revision)) && await fallback.TryForwardAsync(
            context, new(ProxiedHubRoutes.Pin(target, revision.Model, commit))
            {
                AccessCheck = GetAccessCheck(revision, target),
                EditListing = target.Operation == "tree" ? listing => listing : null,
                MayBeAbsent = target.Path.Length > 0 && !isSubstituteFile,
                OwnCommit = isSubstituteFile ? revision.Commit : null,
            });
    }

    // Without a commit, only GGUF files are taken from upstream: others could change how the catalogued weights load.
    private async Task<bool> TryForwardQuantisationAsync(
        HttpContext context, ServedModelRevision revision, HubRequestPath target)
    {
        var isListing = target is { Operation: "tree", Path: "" };
        var isNeeded = target.Operation == "paths-info" ? (await ReadPathsAsync(context)).Paths.All(revision.MayOmit)
            : isListing || (!target.IsApi && revision.MayOmit(target.Path));
        return isNeeded && await fallback.TryForwardAsync(
            context, new(ProxiedHubRoutes.Pin(target, revision.Revision.Model, "main"))
            {
                AccessCheck = GetAccessCheck(revision.Revision, target),
                EditListing = isListing ? hub => UpstreamGgufListMerger.Merge(revision, WriteOwn, hub, context) : null,
                OwnCommit = revision.Revision.Commit,
            });

        void WriteOwn(Utf8JsonWriter json) => WriteTree(json, context, revision, "", fromCursor: false);
    }

    // Hugging Face lists a gated model's files to everyone, but a client without access cannot download them.
    private static string[]? GetAccessCheck(ModelRevision revision, HubRequestPath target) =>
        target.IsApi ? ProxiedHubRoutes.GetApiPath(revision.Model, "auth-check") : null;

    private void WriteTree(
        Utf8JsonWriter json, HttpContext context, ServedModelRevision revision, string folder, bool fromCursor)
    {
        var recursive = IsSet(context, "recursive");
        var entries = HubApiJsonWriter.ListTree(revision, folder, recursive);
        if (fromCursor) entries = entries[FileListCursor.CountSkipped(context.Request, entries.Select(e => e.Path))..];
        var fallbackMayAddFiles = revision.MayLackQuantisations && fallback.IsEnabled;
        var mayBeIncomplete = revision.IsPartial || fallbackMayAddFiles;
        var preventCaching = mayBeIncomplete && recursive && folder.Length == 0
            && context.Request.Headers.UserAgent.ToString().Split("hf_hub/") is [_, var version, ..]
            // These versions may take the invalid Xet hash that prevents caching for a real one.
            && version.Split('.') is not ["1", "22" or "23" or "24" or "25" or "26", ..];
        HubApiJsonWriter.WriteTree(json, revision.Revision, entries, IsSet(context, "expand"), preventCaching);
    }

    private async Task HandleApiAsync(HttpContext context, ServedModelRevision revision, HubRequestPath target)
    {
        Action<Utf8JsonWriter> write;
        switch (target.Operation)
        {
            case "" or "revision":
                // pipeline() names no revision. Downloads do, and must not wait for a card that they may not want.
                var reading = tasks.ReadConfigAsync(revision, mayFetch: target.Operation == "", context);
                var task = await tasks.ReadAsync(revision, mayFetch: target.Operation == "", context);
                var config = await reading;
                write = json => HubApiJsonWriter.WriteInfo(
                    json, revision, task, config, IsSet(context, "blobs"));
                break;
            case "tree":
                write = json => WriteTree(json, context, revision, target.Path, fromCursor: true);
                break;
            case "commits":
                write = json => HubApiJsonWriter.WriteCommits(json, revision.Revision);
                break;
            case "paths-info":
                var (paths, expand) = await ReadPathsAsync(context);
                write = json => HubApiJsonWriter.WritePaths(json, revision, paths, expand);
                break;
            default:
                // With an error code, hf would print its own text instead of the remedy.
                throw new ModelEndpointException(
                    StatusCodes.Status400BadRequest, "",
                    "a WeightSwarm node does not serve files through Xet; " +
                    $"set {HubClientSettings.DisableXet} and run the program again");
        }
        await HubResponseWriter.WriteJsonAsync(context, write);
    }

    private async Task HandleOtherAsync(HttpContext context, string[] parts)
    {
        switch (parts)
        {
            case ["api", "models" or "datasets"]:
                var models = await ListAsync(context, datasets: parts[1] == "datasets");
                await HubResponseWriter.WriteJsonAsync(
                    context, json => HubApiJsonWriter.WriteList(json, models));
                break;
            case ["api", "telemetry", ..]:
                context.Response.StatusCode = StatusCodes.Status204NoContent;
                break;
            case ["api", "whoami-v2"]:
                if (await fallback.ForwardAsync(context)) break;
                throw new ModelEndpointException(
                    StatusCodes.Status401Unauthorized, "",
                    "a WeightSwarm node has no user accounts: no token is needed");
            default: throw ModelEndpointException.RouteNotFound(string.Join('/', parts));
        }
    }

    private async Task<List<ModelRevision>> ListAsync(HttpContext context, bool datasets)
    {
        var query = context.Request.Query;
        var (search, author) = (query["search"].ToString(), query["author"].ToString());
        var maxCount = int.TryParse(query["limit"], out var limit) && limit is > 0 and < MaxListed ? limit : MaxListed;
        var tags = query["filter"].Concat(query["pipeline_tag"]).Concat(query["library"])
            .SelectMany(list => (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var catalogue = await library.GetCatalogueAsync(context.RequestAborted);
        return
        [
            .. catalogue.Where(model => model.Entry.IsDataset == datasets).GroupBy(model => model.Entry.Model)
                .Where(model => model.Key.Contains(search, StringComparison.OrdinalIgnoreCase))
                .Where(model => author.Length == 0
                    || model.Key.StartsWith($"{author}/", StringComparison.OrdinalIgnoreCase))
                .OrderBy(model => model.Key, StringComparer.Ordinal)
                .Select(model => ServedModelLibrary.Resolve([.. model], model.First().Entry.Repository).Revisions[0])
                .Where(revision => tags.IsSubsetOf(ServedModelRevision.ListTags(revision))).Take(maxCount),
        ];
    }

    /// <summary>Reads the requested paths, which clients send as either a form or JSON.</summary>
    private static async Task<(IReadOnlyList<string> Paths, bool Expand)> ReadPathsAsync(HttpContext context)
    {
        try
        {
            if (context.Request.HasFormContentType)
            {
                // The size of the body is already limited.
                var form = await context.Request.ReadFormAsync(
                    new FormOptions { ValueCountLimit = int.MaxValue }, context.RequestAborted);
                return ([.. form["paths"].OfType<string>()], IsTrue(form["expand"]));
            }

            // The body is buffered, and is read again if the upstream server does not respond.
            if (context.Request.Body.CanSeek) context.Request.Body.Position = 0;
            using var body = await JsonDocument.ParseAsync(
                context.Request.Body, cancellationToken: context.RequestAborted);
            var root = body.RootElement;
            var expand = root.TryGetProperty("expand", out var expandValue)
                && expandValue.ValueKind == JsonValueKind.True;
            return ([.. root.GetProperty("paths").EnumerateArray().Select(path => path.GetString() ?? "")], expand);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or InvalidDataException or IOException or NotSupportedException)
        {
            throw new ModelEndpointException(
                StatusCodes.Status400BadRequest, "",
                "the request body must be a form with paths=PATH, or {\"paths\": [\"PATH\", ...]}");
        }
    }

    internal static ModelEndpointException CreateReadOnlyError(int status) =>
        new(status, "", "a WeightSwarm node serves models read-only, and accepts no uploads or changes");

    private static bool IsSet(HttpContext context, string name) => IsTrue(context.Request.Query[name]);

    private static bool IsTrue(string? text) => text is "1" || "true".Equals(text, StringComparison.OrdinalIgnoreCase);
}
