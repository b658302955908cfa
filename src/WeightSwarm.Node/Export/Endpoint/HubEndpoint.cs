using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// A read-only, Hugging Face-compatible endpoint, so that tools need only this node's address in <c>HF_ENDPOINT</c>.
/// Thread-safe.
/// </summary>
internal sealed class HubEndpoint(ModelLibrary library, FileReplies files)
{
    /// <summary>Maximum bytes buffered for a client, so that disk reads overlap with sending.</summary>
    internal const int AheadBytes = 4 << 20;

    private const int MaxListed = 1000;

    /// <summary>Handles one request.</summary>
    public async Task AnswerAsync(HttpContext context)
    {
        try
        {
            await RouteAsync(context);
        }
        catch (LoadRefusal refusal)
        {
            if (context.Response.HasStarted) context.Abort();
            else await HubReply.RefuseAsync(context, refusal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (context.Response.HasStarted) context.Abort();
            else await HubReply.RefuseAsync(
                context, LoadRefusal.NotNow($"cannot read the data right now: {e.Message}"));
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client disconnected.
        }
    }

    private async Task RouteAsync(HttpContext context)
    {
        var request = context.Request;
        if (BrowserRequest.IsCrossSite(request))
            throw new LoadRefusal(
                StatusCodes.Status403Forbidden, "",
                "web pages on other sites may not use this node; type the address yourself, or use a download tool");
        context.Response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        var sent = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var target = HubTarget.Of(sent);
        var reads = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        if (!reads && !(target?.Verb == "paths-info" && HttpMethods.IsPost(request.Method)))
            throw new LoadRefusal(
                StatusCodes.Status405MethodNotAllowed, "", "this is a WeightSwarm node: models are read-only");
        if (target is null) await AnswerOtherAsync(context, HubTarget.SegmentsOf(sent));
        else if (target.IsApi) await AnswerApiAsync(context, target);
        else
        {
            var revision = await library.OpenAsync(target.Model, target.Revision, context.RequestAborted);
            await files.AnswerAsync(context, revision, target);
        }
    }

    private async Task AnswerApiAsync(HttpContext context, HubTarget target)
    {
        var cancellation = context.RequestAborted;
        if (target.Verb == "refs")
        {
            var revisions = await library.RevisionsAsync(target.Model, cancellation);
            await HubReply.JsonAsync(context, json => RevisionReplies.WriteRefs(json, revisions));
            return;
        }
        var revision = await library.OpenAsync(
            target.Model, target.Revision.Length > 0 ? target.Revision : "main", cancellation);
        var (withBlobs, expand) = (IsSet(context, "blobs"), IsSet(context, "expand"));
        switch (target.Verb)
        {
            case "" or "revision":
                await HubReply.JsonAsync(context, json => RevisionReplies.WriteInfo(json, revision, withBlobs));
                break;
            case "tree":
                var recursive = IsSet(context, "recursive");
                await HubReply.JsonAsync(
                    context, json => RevisionReplies.WriteTree(json, revision, target.Path, recursive, expand));
                break;
            case "commits":
                await HubReply.JsonAsync(context, json => RevisionReplies.WriteCommits(json, revision.Named));
                break;
            case "paths-info":
                var (paths, wide) = await PathsOfAsync(context);
                await HubReply.JsonAsync(context, json => RevisionReplies.WritePaths(json, revision, paths, wide));
                break;
            default: throw LoadRefusal.NoFile(target.Verb, revision.Named.Commit);
        }
    }

    private async Task AnswerOtherAsync(HttpContext context, string[] parts)
    {
        switch (parts)
        {
            case ["api", "models"]:
                var models = await ListAsync(context);
                await HubReply.JsonAsync(context, json => RevisionReplies.WriteList(json, models));
                break;
            case ["api", "telemetry", ..]:
                context.Response.StatusCode = StatusCodes.Status204NoContent;
                break;
            case ["api", "whoami-v2"]:
                throw new LoadRefusal(
                    StatusCodes.Status401Unauthorized, "",
                    "a WeightSwarm node has no user accounts: no token is needed");
            default:
                throw new LoadRefusal(
                    StatusCodes.Status404NotFound, "RepoNotFound",
                    $"a WeightSwarm node has no '{string.Join('/', parts)}': it serves only models, not datasets or " +
                    $"spaces");
        }
    }

    private async Task<List<CataloguedRevision>> ListAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var (search, author) = (query["search"].ToString(), query["author"].ToString());
        var most = int.TryParse(query["limit"], out var limit) && limit is > 0 and < MaxListed ? limit : MaxListed;
        var catalogue = await library.CatalogueAsync(context.RequestAborted);
        return
        [
            .. catalogue.GroupBy(model => model.Entry.Model)
                .Where(model => model.Key.Contains(search, StringComparison.OrdinalIgnoreCase))
                .Where(model => author.Length == 0
                    || model.Key.StartsWith($"{author}/", StringComparison.OrdinalIgnoreCase))
                .OrderBy(model => model.Key, StringComparer.Ordinal).Take(most)
                .Select(model => CataloguedRevision.Of(model.Key, [.. model])[0]),
        ];
    }

    /// <summary>Reads the requested paths, which clients send as either a form or JSON.</summary>
    private static async Task<(IReadOnlyList<string> Paths, bool Expand)> PathsOfAsync(HttpContext context)
    {
        if (context.Request.HasFormContentType)
        {
            var form = await context.Request.ReadFormAsync(context.RequestAborted);
            return ([.. form["paths"].OfType<string>()], IsYes(form["expand"]));
        }
        try
        {
            using var body = await JsonDocument.ParseAsync(
                context.Request.Body, cancellationToken: context.RequestAborted);
            var root = body.RootElement;
            var expand = root.TryGetProperty("expand", out var wide) && wide.ValueKind == JsonValueKind.True;
            return ([.. root.GetProperty("paths").EnumerateArray().Select(path => path.GetString() ?? "")], expand);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new LoadRefusal(
                StatusCodes.Status400BadRequest, "", "the request body must be {\"paths\": [\"PATH\", ...]}");
        }
    }

    private static bool IsSet(HttpContext context, string name) => IsYes(context.Request.Query[name]);

    private static bool IsYes(string? text) => text is "1" || "true".Equals(text, StringComparison.OrdinalIgnoreCase);
}
