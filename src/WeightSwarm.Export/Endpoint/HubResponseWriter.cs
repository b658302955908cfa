using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Export.Endpoint;

/// <summary>Writes JSON, error and short text responses, always with the Content-Length that clients expect.</summary>
public static class HubResponseWriter
{
    private static readonly JsonWriterOptions _jsonOptions =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    internal static Task WriteJsonAsync(HttpContext context, Action<Utf8JsonWriter> write)
    {
        var body = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(body, _jsonOptions)) write(json);
        return WriteBytesAsync(context, "application/json; charset=utf-8", body.WrittenMemory);
    }

    internal static Task WriteBytesAsync(HttpContext context, string type, ReadOnlyMemory<byte> body)
    {
        context.Response.ContentType = type;
        context.Response.ContentLength = body.Length;
        return HttpMethods.IsHead(context.Request.Method)
            ? Task.CompletedTask
            : context.Response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }

    /// <summary>
    /// Replaces the response with an error in the format that Hugging Face clients expect, or cuts it short if it has
    /// started. The request's handler must return afterwards.
    /// </summary>
    public static Task WriteErrorAsync(HttpContext context, ModelEndpointException error)
    {
        if (context.Response.HasStarted)
        {
            // The server closes a response that is shorter than announced. hf resumes then, but not after a reset.
            if (context.Response.ContentLength is null) context.Abort();
            return Task.CompletedTask;
        }
        var headers = context.Response.Headers;
        // Discard the headers set for the file that is not being sent.
        context.Response.Clear();
        if (error.IsTemporary && DownloadClients.FindLibtorrentRange(context.Request) is { } range)
            return WriteTruncatedAsync(context.Response, range);
        if (error.AbsentFromCommit.Length > 0) headers["X-Repo-Commit"] = error.AbsentFromCommit;
        if (error.Warning.Length > 0) SetWarning(context.Response, error.Warning);
        // Ollama shows the message of every error except a 404.
        var isHidden = error.Status == StatusCodes.Status404NotFound
            && context.Request.Headers.UserAgent.ToString().StartsWith("ollama/", StringComparison.Ordinal);
        context.Response.StatusCode = isHidden ? StatusCodes.Status400BadRequest : error.Status;
        if (error.Code.Length > 0) headers["X-Error-Code"] = error.Code;
        if (error.Status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
            headers.RetryAfter = FormattableString.Invariant($"{error.RetryAfter.TotalSeconds:0}");
        headers["X-Error-Message"] = ToHeaderValue(error.Message);
        return WriteJsonAsync(context, json =>
        {
            json.WriteStartObject();
            json.WriteString("error", error.Message);
            json.WriteEndObject();
        });
    }

    // Clients print only the first warning with each topic, which is the text before the first semicolon.
    internal static void SetWarning(HttpResponse response, string warning) =>
        response.Headers["X-HF-Warning"] = ToHeaderValue($"{warning.Split(';')[0]}; {warning}");

    /// <summary>Replaces the characters that an HTTP header cannot contain.</summary>
    internal static string ToHeaderValue(string text) =>
        string.Concat(text.Select(c => c is >= ' ' and <= '~' ? c : '?'));

    // After any error status, libtorrent never asks a web seed for that file again. A closed connection would become
    // such a status in a proxy, so the response must start.
    private static Task WriteTruncatedAsync(HttpResponse response, ByteRange range)
    {
        response.StatusCode = StatusCodes.Status206PartialContent;
        response.Headers.ContentRange = FormattableString.Invariant($"bytes {range.First}-{range.Last}/*");
        response.ContentLength = range.Length;
        return response.Body.FlushAsync();
    }
}
