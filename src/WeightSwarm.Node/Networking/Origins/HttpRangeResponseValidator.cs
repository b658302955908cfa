using System.Net.Http.Headers;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Checks that a response is the requested range or a prefix of it, since servers may cap the response size (RFC 9110
/// section 14.2). Anything else is rejected before its first byte is forwarded.
/// </summary>
public static class HttpRangeResponseValidator
{
    // A server without range support sends the file from the start; skip at most this many bytes per range.
    private const long MaxSkippedBytes = 256L << 20;

    private const long MinPartBytes = 64 << 10;

    /// <summary>
    /// Checks an HTTP response's status and headers before its body is read. It must contain the requested byte range,
    /// the start of that range or the whole file.
    /// </summary>
    internal static OriginError? Validate(
        HttpResponseMessage response, ByteRange range, string path, long fileBytes, DateTimeOffset now)
    {
        var headers = response.Content.Headers;
        return response.StatusCode switch
        {
            HttpStatusCode.PartialContent => ValidateBody(headers, path) ?? ValidatePartial(headers, range, fileBytes),
            HttpStatusCode.OK => ValidateBody(headers, path) ?? ValidateFull(headers, range, fileBytes),
            _ => ClassifyStatus(response, now),
        };
    }

    /// <summary>Returns how many body bytes precede the range; 0 unless the server sent the whole file.</summary>
    internal static long GetBytesToSkip(HttpResponseMessage response, ByteRange range) =>
        response.StatusCode == HttpStatusCode.OK ? range.First : 0;

    /// <summary>Returns the offset of the last byte of the range that the response contains.</summary>
    internal static long GetLastOffset(HttpResponseMessage response, ByteRange range) =>
        response.StatusCode == HttpStatusCode.OK ? range.Last : response.Content.Headers.ContentRange!.To!.Value;

    /// <summary>
    /// Checks a response that delivered only part of a range. Returns null if that is tolerable, otherwise an error.
    /// Some servers cap the response size, openly or by disconnecting; this is tolerated unless each request yields
    /// very little. <paramref name="error"/> is null if the response ended normally.
    /// </summary>
    internal static OriginError? CheckPartialDelivery(OriginError? error, long receivedBytes, bool isComplete)
    {
        if (receivedBytes >= MinPartBytes) return error is { Kind: OriginErrorKind.Failing } ? null : error;
        return error is null && !isComplete
            ? new OriginError(OriginErrorKind.Failing, $"the server sends only {receivedBytes} bytes per request")
            : error;
    }

    /// <summary>Converts an unsuccessful status, with any Retry-After header, to an error.</summary>
    public static OriginError ClassifyStatus(HttpResponseMessage response, DateTimeOffset now)
    {
        var status = (int)response.StatusCode;
        var retryAfterMs = RetryAfterParser.GetDelayMs(response.Headers, now);
        return status switch
        {
            429 => new OriginError(OriginErrorKind.Busy, "the server returned 429: too many requests", retryAfterMs),
            408 or >= 500 =>
                new OriginError(OriginErrorKind.Failing, $"the server returned {status}", retryAfterMs),
            401 or 403 or 451 =>
                new OriginError(OriginErrorKind.Refused, $"the server returned {status}: access denied")
                {
                    IsGated = IsGated(response),
                },
            404 or 410 =>
                new OriginError(OriginErrorKind.Gone, $"the server returned {status}: the file no longer exists"),
            416 => WrongFile("the server's file is shorter than expected"),
            _ => WrongFile($"the server returned {status}"),
        };
    }

    /// <summary>
    /// Converts the error of a storage server, to which a hub has redirected, to an outage. The hub still offers the
    /// file, and its storage rejects even fresh addresses during an incident. A refusal of a gated model is kept: it
    /// comes from the hub behind a mirror, and waiting does not end it.
    /// </summary>
    public static OriginError ToStorageOutage(
        OriginError error, Uri storage, HttpResponseMessage response, DateTimeOffset now)
    {
        var isRejection = error.Kind is OriginErrorKind.Refused or OriginErrorKind.Gone or OriginErrorKind.WrongContent;
        if (!isRejection || error.IsGated) return error;
        var detail = response.IsSuccessStatusCode
            ? $"the storage server {storage.Host} is failing: {error.Detail}"
            : $"the storage server {storage.Host} returned {(int)response.StatusCode}";
        return new OriginError(OriginErrorKind.Failing, detail, RetryAfterParser.GetDelayMs(response.Headers, now));
    }

    /// <summary>Whether the server denied access because the model's terms must be accepted first.</summary>
    public static bool IsGated(HttpResponseMessage response) =>
        response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
            && response.Headers.TryGetValues("X-Error-Code", out var codes) && codes.Contains("GatedRepo");

    private static OriginError? ValidateBody(HttpContentHeaders headers, string path)
    {
        if (headers.ContentEncoding.FirstOrDefault(e => !e.Equals("identity", StringComparison.OrdinalIgnoreCase))
            is { } encoding)
            return WrongFile($"the server encoded the file ({encoding}) although it was asked not to");
        var isPage = headers.ContentType?.MediaType is { } type
            && type.Equals("text/html", StringComparison.OrdinalIgnoreCase);
        var mayBePage = Path.GetExtension(path).ToUpperInvariant() is ".HTML" or ".HTM";
        return isPage && !mayBePage ? WrongFile("the server returned a web page instead of the file") : null;
    }

    private static OriginError? ValidatePartial(HttpContentHeaders headers, ByteRange range, long fileBytes)
    {
        if (headers.ContentRange is not { Unit: "bytes", From: { } from, To: { } to } given)
            return WrongFile("the server sent part of the file without saying which range");
        if (from != range.First || to > range.Last)
            return WrongFile($"the server sent bytes {from}-{to} instead of {range.First}-{range.Last}");
        var part = to - from + 1;
        if (given.Length is { } length && length != fileBytes)
            return WrongFile($"the server's file has {length} bytes instead of {fileBytes}");
        return headers.ContentLength is { } body && body != part
            ? WrongFile($"the server sent {body} bytes for a range of {part} bytes")
            : null;
    }

    private static OriginError? ValidateFull(HttpContentHeaders headers, ByteRange range, long fileBytes)
    {
        if (headers.ContentLength is { } length && length != fileBytes)
            return WrongFile($"the server's file has {length} bytes instead of {fileBytes}");
        return range.First > MaxSkippedBytes
            ? WrongFile("the server ignores range requests, and the data needed is too far into the file")
            : null;
    }

    private static OriginError WrongFile(string detail) => new(OriginErrorKind.WrongContent, detail);
}
