using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Export.Endpoint;

/// <summary>Serves a model's files over HTTP, with ranges and the headers that Hugging Face clients rely on.</summary>
public sealed class ModelFileRequestHandler(VerifiedFileStreamer streamer)
{
    /// <summary>The type in the Content-Disposition header.</summary>
    internal string Disposition { get; init; } = "inline";

    /// <summary>Handles file downloads on Hugging Face's <c>resolve</c> and <c>raw</c> routes.</summary>
    internal Task HandleAsync(HttpContext context, ServedModelRevision revision, HubRequestPath target)
    {
        var file = revision.GetFile(target.Path);
        context.Response.Headers["X-Repo-Commit"] = revision.Revision.Commit;
        return HandleAsync(context, file, isRaw: target.Operation == "raw");
    }

    /// <summary>Answers GET or HEAD for a file. A raw request may get its Git LFS pointer.</summary>
    internal async Task HandleAsync(HttpContext context, ServedModelFile file, bool isRaw)
    {
        var (response, headers) = (context.Response, context.Response.Headers);
        var pointer = isRaw && file.IsRawPointer ? file.Pointer : null;
        var mayOmitContents = HttpMethods.IsHead(context.Request.Method) || pointer is not null || file.File.Bytes == 0
            || context.Request.Headers.IfNoneMatch.Count > 0;
        if (mayOmitContents) await CheckIfHeldAsync(context, file);
        var (bytes, tag) = (pointer?.Length ?? file.File.Bytes, $"\"{(pointer is null ? file.Tag : file.GitId)}\"");
        headers.ETag = tag;
        if (pointer is null && file.IsPointer)
        {
            headers["X-Linked-ETag"] = tag;
            headers["X-Linked-Size"] = FormattableString.Invariant($"{bytes}");
        }
        headers.AcceptRanges = "bytes";
        headers.XContentTypeOptions = "nosniff";
        headers.ContentDisposition =
            $"{Disposition}; filename*=UTF-8''{Uri.EscapeDataString(file.File.Path.Split('/')[^1])}";
        // Even a commit can be withdrawn, so a cache must ask each time. It gets status 304 while the file is served.
        headers.CacheControl = "no-cache";
        if (MatchesETag(context.Request.Headers.IfNoneMatch, tag))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        response.ContentType = "application/octet-stream";
        if (SelectRange(context, bytes, tag) is not { } range || HttpMethods.IsHead(context.Request.Method)) return;
        if (pointer is null) await streamer.SendAsync(file, range, context);
        else await response.Body.WriteAsync(
            pointer.AsMemory((int)range.First, (int)range.Length), context.RequestAborted);
    }

    /// <summary>Sends a file, or the requested range of it, so that a browser can resume the download.</summary>
    public async Task SendAsync(HttpContext context, ServedModelFile file)
    {
        await streamer.CheckAsync(file, mayFetch: false, context);
        var tag = $"\"{file.Tag}\"";
        context.Response.ContentType = "application/octet-stream";
        (context.Response.Headers.ETag, context.Response.Headers.AcceptRanges) = (tag, "bytes");
        if (SelectRange(context, file.File.Bytes, tag) is { } range) await streamer.SendAsync(file, range, context);
    }

    /// <summary>Refuses to describe a file that this node can tell to be false without fetching it.</summary>
    internal async Task CheckIfHeldAsync(HttpContext context, ServedModelFile file)
    {
        try
        {
            await streamer.CheckAsync(file, mayFetch: false, context);
        }
        catch (ModelEndpointException error) when (!error.IsMismatch)
        {
            // The client may have the file in its cache. Otherwise its download reports the error.
        }
    }

    /// <summary>Sends generated content, or the requested range of it. <paramref name="tag"/> is its ETag.</summary>
    internal static async Task SendBytesAsync(HttpContext context, byte[] bytes, string tag)
    {
        context.Response.ContentType = "application/octet-stream";
        context.Response.Headers.ETag = tag;
        if (SelectRange(context, bytes.Length, tag) is { } range && !HttpMethods.IsHead(context.Request.Method))
            await context.Response.Body.WriteAsync(
                bytes.AsMemory((int)range.First, (int)range.Length), context.RequestAborted);
    }

    /// <summary>Selects the range to send and sets the matching headers. Returns null if there is no body.</summary>
    internal static ByteRange? SelectRange(HttpContext context, long bytes, string tag)
    {
        var (request, response) = (context.Request, context.Response);
        var requested = request.Headers.Range.ToString();
        var isPartial = requested.StartsWith("bytes=", StringComparison.OrdinalIgnoreCase)
            && !requested.Contains(',', StringComparison.Ordinal)
            && (request.Headers.IfRange.Count == 0 || MatchesETag(request.Headers.IfRange, tag));
        if (bytes == 0)
        {
            // Some clients read the size only from this header, and treat 416 as a failure.
            if (isPartial) response.Headers.ContentRange = "bytes */0";
            response.ContentLength = 0;
            return null;
        }
        var range = ByteRange.Parse(isPartial ? requested : null, bytes);
        if (range is null)
        {
            response.StatusCode = StatusCodes.Status416RangeNotSatisfiable;
            response.Headers.ContentRange = FormattableString.Invariant($"bytes */{bytes}");
            response.ContentLength = 0;
            return null;
        }
        if (isPartial)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = range.Value.ToContentRange(bytes);
        }
        response.ContentLength = range.Value.Length;
        return range;
    }

    internal static bool MatchesETag(StringValues header, string tag) =>
        header.ToString().Split(',').Select(one => one.Trim()).Any(one => one == tag || one == $"W/{tag}");
}
