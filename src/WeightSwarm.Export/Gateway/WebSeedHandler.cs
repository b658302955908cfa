using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Export.Gateway;

/// <summary>Serves /seed/MODEL_ID/TORRENT_NAME/PATH, the files of a torrent's web seed (BEP 19).</summary>
internal sealed class WebSeedHandler(
    GatewayPolicy policy, ServedModelLibrary library, ModelFileRequestHandler files, VerifiedFileStreamer streamer)
{
    private static readonly byte[] _zeros = new byte[64 << 10];

    /// <summary>Returns the model that a path names; null if it is another route.</summary>
    public static Hash256? ParseModel(string[] parts) =>
        parts is ["seed", var hex, ..] && Hash256.TryParseHex(hex, out var id) ? id : null;

    /// <summary>Answers /seed/ with the ids of the served models, so that a site links only to those.</summary>
    public async Task ListAsync(HttpContext context)
    {
        CheckMethod(context.Request.Method);
        var models = await library.GetCatalogueAsync(context.RequestAborted);
        var body = Encoding.ASCII.GetBytes(string.Concat(models.Select(model => $"{model.Entry.ModelId}\n")));
        var tag = $"\"{Hash256.Compute(body)}\"";
        context.Response.Headers.ETag = tag;
        if (ModelFileRequestHandler.MatchesETag(context.Request.Headers.IfNoneMatch, tag))
            context.Response.StatusCode = StatusCodes.Status304NotModified;
        else await HubResponseWriter.WriteBytesAsync(context, "text/plain", body);
    }

    /// <summary>Answers a request. <paramref name="parts"/> are the path's segments after the model's id.</summary>
    /// <exception cref="ModelEndpointException">The error to send instead.</exception>
    public async Task HandleAsync(HttpContext context, Hash256 id, string[] parts)
    {
        CheckMethod(context.Request.Method);
        var model = await policy.GetModelAsync(id, context.RequestAborted);
        var commit = model.Entry.FirstCommit.Id;
        var revision = await library.OpenAsync(
            new ModelRevision(model.Entry.Repository, commit, model.AddedMs, [model.Entry.FirstCommit]),
            context.RequestAborted);
        var metainfo = revision.Files.Values.First().Content.Metainfo;
        // Some clients take a torrent with one file for a single-file torrent, whose URL ends with its name.
        var path = parts.Length == 1 && metainfo.Files is [var only] ? only.Path : string.Join('/', parts.Skip(1));
        var hasName = parts.FirstOrDefault() == metainfo.Name;
        if (hasName && revision.Files.TryGetValue(path, out var file))
        {
            context.Response.Headers["X-Repo-Commit"] = commit;
            // A web seed supplies a torrent's bytes by its ID, so the proof does not apply.
            await files.HandleAsync(context, file with { Expected = null }, isRaw: false);
        }
        else if (hasName && parts is [_, ".pad", var name] && FindPadding(metainfo, name) is { } bytes)
            await SendPaddingAsync(context, bytes);
        else
            throw new ModelEndpointException(
                StatusCodes.Status404NotFound, "EntryNotFound",
                $"{model.Entry.Model} has no such file; the URL of a file ends in /seed/{id}/{metainfo.Name}/PATH");
    }

    private static void CheckMethod(string method)
    {
        if (!HttpMethods.IsGet(method) && !HttpMethods.IsHead(method))
            throw HubApiEndpoint.CreateReadOnlyError(StatusCodes.Status405MethodNotAllowed);
    }

    /// <summary>Returns the size of the padding file named SIZE or SIZE-NUMBER; null if there is none.</summary>
    private static long? FindPadding(Metainfo metainfo, string name) =>
        long.TryParse(name.Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
        && bytes > 0 && metainfo.Files.Any(file => file.PadBytes == bytes) ? bytes : null;

    private async Task SendPaddingAsync(HttpContext context, long bytes)
    {
        var (response, tag) = (context.Response, FormattableString.Invariant($"\"pad-{bytes}\""));
        (response.ContentType, response.Headers.ETag) = ("application/octet-stream", tag);
        response.Headers.AcceptRanges = "bytes";
        if (ModelFileRequestHandler.SelectRange(context, bytes, tag) is not { } range
            || HttpMethods.IsHead(context.Request.Method)) return;
        var writer = streamer.CreateWriter(context);
        for (var left = range.Length; left > 0; left -= _zeros.Length)
            await writer.WriteAsync(_zeros.AsMemory(0, (int)Math.Min(left, _zeros.Length)), left <= _zeros.Length);
    }
}
