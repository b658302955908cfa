using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// A read-only, Hugging Face-compatible endpoint, so that tools need only this node's address in <c>HF_ENDPOINT</c>.
/// Thread-safe.
/// </summary>
internal sealed class HuggingFaceApiEndpoint(ServedModelLibrary library, ModelFileRequestHandler files)
{
    /// <summary>Maximum bytes buffered for a client, so that disk reads overlap with sending.</summary>
    internal const int ReadAheadBytes = 4 << 20;

    private const int MaxListed = 1000;

    public async Task HandleAsync(HttpContext context)
    {
        try
        {
            await RouteAsync(context);
        }
        catch (ModelEndpointException error)
        {
            if (context.Response.HasStarted) context.Abort();
            else await HuggingFaceResponseWriter.WriteErrorAsync(context, error);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (context.Response.HasStarted) context.Abort();
            else await HuggingFaceResponseWriter.WriteErrorAsync(
                context, ModelEndpointException.Unavailable($"cannot read the data right now: {e.Message}"));
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client disconnected.
        }
    }

    private async Task RouteAsync(HttpContext context)
    {
        var request = context.Request;
        if (CrossSiteRequestDetector.IsCrossSite(request))
            throw new ModelEndpointException(
                StatusCodes.Status403Forbidden, "",
                "web pages on other sites may not use this node; type the address yourself, or use a download tool");
        context.Response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        var rawTarget = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var target = HuggingFaceRequestPath.Parse(rawTarget);
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        if (!isRead && !(target?.Operation == "paths-info" && HttpMethods.IsPost(request.Method)))
            throw new ModelEndpointException(
                StatusCodes.Status405MethodNotAllowed, "", "this is a WeightSwarm node: models are read-only");
        if (target is null) await HandleOtherAsync(context, HuggingFaceRequestPath.GetSegments(rawTarget));
        else if (target.IsApi) await HandleApiAsync(context, target);
        else
        {
            var revision = await library.OpenAsync(target.Model, target.Revision, context.RequestAborted);
            await files.HandleAsync(context, revision, target);
        }
    }

    private async Task HandleApiAsync(HttpContext context, HuggingFaceRequestPath target)
    {
        var cancellation = context.RequestAborted;
        if (target.Operation == "refs")
        {
            var revisions = await library.GetRevisionsAsync(target.Model, cancellation);
            await HuggingFaceResponseWriter.WriteJsonAsync(
                context, json => HuggingFaceApiJsonWriter.WriteRefs(json, revisions));
            return;
        }
        var revision = await library.OpenAsync(
            target.Model, target.Revision.Length > 0 ? target.Revision : "main", cancellation);
        var (withBlobs, expand) = (IsSet(context, "blobs"), IsSet(context, "expand"));
        switch (target.Operation)
        {
            case "" or "revision":
                await HuggingFaceResponseWriter.WriteJsonAsync(
                    context, json => HuggingFaceApiJsonWriter.WriteInfo(json, revision, withBlobs));
                break;
            case "tree":
                var recursive = IsSet(context, "recursive");
                await HuggingFaceResponseWriter.WriteJsonAsync(
                    context, json =>
                        HuggingFaceApiJsonWriter.WriteTree(json, revision, target.Path, recursive, expand));
                break;
            case "commits":
                await HuggingFaceResponseWriter.WriteJsonAsync(
                    context, json => HuggingFaceApiJsonWriter.WriteCommits(json, revision.Revision));
                break;
            case "paths-info":
                var (paths, expandValue) = await ReadPathsAsync(context);
                await HuggingFaceResponseWriter.WriteJsonAsync(
                    context, json => HuggingFaceApiJsonWriter.WritePaths(json, revision, paths, expandValue));
                break;
            default: throw ModelEndpointException.FileNotFound(target.Operation, revision.Revision.Commit);
        }
    }

    private async Task HandleOtherAsync(HttpContext context, string[] parts)
    {
        switch (parts)
        {
            case ["api", "models"]:
                var models = await ListAsync(context);
                await HuggingFaceResponseWriter.WriteJsonAsync(
                    context, json => HuggingFaceApiJsonWriter.WriteList(json, models));
                break;
            case ["api", "telemetry", ..]:
                context.Response.StatusCode = StatusCodes.Status204NoContent;
                break;
            case ["api", "whoami-v2"]:
                throw new ModelEndpointException(
                    StatusCodes.Status401Unauthorized, "",
                    "a WeightSwarm node has no user accounts: no token is needed");
            default:
                throw new ModelEndpointException(
                    StatusCodes.Status404NotFound, "RepoNotFound",
                    $"'{string.Join('/', parts)}' not found: a WeightSwarm node serves only models, not datasets or " +
                    $"spaces");
        }
    }

    private async Task<List<CataloguedRevision>> ListAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var (search, author) = (query["search"].ToString(), query["author"].ToString());
        var maxCount = int.TryParse(query["limit"], out var limit) && limit is > 0 and < MaxListed ? limit : MaxListed;
        var catalogue = await library.GetCatalogueAsync(context.RequestAborted);
        return
        [
            .. catalogue.GroupBy(model => model.Entry.Model)
                .Where(model => model.Key.Contains(search, StringComparison.OrdinalIgnoreCase))
                .Where(model => author.Length == 0
                    || model.Key.StartsWith($"{author}/", StringComparison.OrdinalIgnoreCase))
                .OrderBy(model => model.Key, StringComparer.Ordinal).Take(maxCount)
                .Select(model => CataloguedRevision.FindAll(model.Key, [.. model])[0]),
        ];
    }

    /// <summary>Reads the requested paths, which clients send as either a form or JSON.</summary>
    private static async Task<(IReadOnlyList<string> Paths, bool Expand)> ReadPathsAsync(HttpContext context)
    {
        if (context.Request.HasFormContentType)
        {
            var form = await context.Request.ReadFormAsync(context.RequestAborted);
            return ([.. form["paths"].OfType<string>()], IsTrue(form["expand"]));
        }
        try
        {
            using var body = await JsonDocument.ParseAsync(
                context.Request.Body, cancellationToken: context.RequestAborted);
            var root = body.RootElement;
            var expand = root.TryGetProperty("expand", out var expandValue)
                && expandValue.ValueKind == JsonValueKind.True;
            return ([.. root.GetProperty("paths").EnumerateArray().Select(path => path.GetString() ?? "")], expand);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new ModelEndpointException(
                StatusCodes.Status400BadRequest, "", "the request body must be {\"paths\": [\"PATH\", ...]}");
        }
    }

    private static bool IsSet(HttpContext context, string name) => IsTrue(context.Request.Query[name]);

    private static bool IsTrue(string? text) => text is "1" || "true".Equals(text, StringComparison.OrdinalIgnoreCase);
}
