using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Export.Gateway;

/// <summary>Serves /seed/MODEL_ID/TORRENT_NAME/PATH, the files of a torrent's web seed (BEP 19).</summary>
internal sealed class WebSeedHandler(
    GatewayPolicy policy, ServedModelLibrary library, ModelFileRequestHandler files, GatewayFileStreamer streamer)
{
    /// <summary>Returns the model that a path names; null if it is another route.</summary>
    public static Hash256? ParseModel(string[] parts) =>
        parts is ["seed", var hex, ..] && Hash256.TryParseHex(hex, out var id) ? id : null;

    /// <summary>Answers a request. <paramref name="parts"/> are the path's segments after the model's id.</summary>
    /// <exception cref="ModelEndpointException">The error to send instead.</exception>
    public async Task HandleAsync(HttpContext context, Hash256 id, string[] parts)
    {
        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
            throw HuggingFaceApiEndpoint.CreateReadOnlyError(StatusCodes.Status405MethodNotAllowed);
        var model = await policy.GetModelAsync(id, context.RequestAborted);
        var commit = CataloguedModelRevision.GetCommit(model.Entry);
        var revision = await library.OpenAsync(
            new CataloguedModelRevision(model.Entry.Repository, commit, model.AddedMs, [model.Entry]),
            context.RequestAborted);
        var metainfo = revision.Files.Values.First().Content.Metainfo;
        // Some clients take a torrent with one file for a single-file torrent, whose URL ends with its name.
        var path = parts.Length == 1 && metainfo.Files is [var only] ? only.Path : string.Join('/', parts.Skip(1));
        var hasName = parts.FirstOrDefault() == metainfo.Name;
        if (hasName && revision.Files.ContainsKey(path))
            await files.HandleAsync(context, revision, new("resolve", model.Entry.Model, commit, path));
        else if (hasName && parts is [_, ".pad", var name] && FindPadding(metainfo, name) is { } bytes)
            await SendPaddingAsync(context, bytes);
        else
            throw new ModelEndpointException(
                StatusCodes.Status404NotFound, "EntryNotFound",
                $"{model.Entry.Model} has no such file; the URL of a file ends in /seed/{id}/{metainfo.Name}/PATH");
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
        if (ModelFileRequestHandler.SelectRange(context, bytes, tag) is { } range
            && !HttpMethods.IsHead(context.Request.Method)) await streamer.SendZerosAsync(range.Length, context);
    }
}
