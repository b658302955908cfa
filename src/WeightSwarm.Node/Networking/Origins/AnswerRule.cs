using System.Net;
using System.Net.Http.Headers;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Whether an answer is the range that was asked for, or begins it: servers may cap what they give at once (RFC 9110
/// section 14.2). Whatever is neither is refused before its first byte is passed on.
/// </summary>
internal static class AnswerRule
{
    // A server without ranges sends the file from its start: more than this is not skipped for the sake of one range.
    private const long MaxSkippedBytes = 256L << 20;

    private const long LeastPartBytes = 64 << 10;

    /// <summary>Null when the body is the range, its beginning, or the whole file; else what is wrong.</summary>
    /// <param name="response">The answer, without its body.</param>
    /// <param name="range">What was asked for.</param>
    /// <param name="path">The file's path.</param>
    /// <param name="fileBytes">Its length.</param>
    /// <param name="now">For dates in headers.</param>
    public static OriginTrouble? Judge(
        HttpResponseMessage response, ByteRange range, string path, long fileBytes, DateTimeOffset now)
    {
        var headers = response.Content.Headers;
        return response.StatusCode switch
        {
            HttpStatusCode.PartialContent => JudgeBody(headers, path) ?? JudgePart(headers, range, fileBytes),
            HttpStatusCode.OK => JudgeBody(headers, path) ?? JudgeWhole(headers, range, fileBytes),
            _ => OfStatus(response, now),
        };
    }

    /// <summary>Bytes to leave out before the range begins.</summary>
    public static long Skip(HttpResponseMessage response, ByteRange range) =>
        response.StatusCode == HttpStatusCode.OK ? range.First : 0;

    /// <summary>The last byte of the range that the answer gives.</summary>
    public static long Last(HttpResponseMessage response, ByteRange range) =>
        response.StatusCode == HttpStatusCode.OK ? range.Last : response.Content.Headers.ContentRange!.To!.Value;

    /// <summary>
    /// What is wrong with a server after it has given a part of a range. Some cap what they give at once, and say so or
    /// hang up: they are read on from there, unless each request brings next to nothing.
    /// </summary>
    /// <param name="trouble">How its answer ended; null: as it had promised.</param>
    /// <param name="given">Bytes of the range that it brought.</param>
    /// <param name="isWhole">Whether that was all that was asked for.</param>
    public static OriginTrouble? AfterPart(OriginTrouble? trouble, long given, bool isWhole)
    {
        if (given >= LeastPartBytes) return trouble is { Fault: OriginFault.Failing } ? null : trouble;
        return trouble is null && !isWhole
            ? new OriginTrouble(OriginFault.Failing, $"it gives only {given} bytes at once")
            : trouble;
    }

    /// <summary>What a status other than success means.</summary>
    public static OriginTrouble OfStatus(HttpResponseMessage response, DateTimeOffset now)
    {
        var status = (int)response.StatusCode;
        var asked = RetryAfter.Ms(response.Headers, now);
        return status switch
        {
            429 => new OriginTrouble(OriginFault.Busy, "it answers 429: too many requests", asked),
            408 or >= 500 => new OriginTrouble(OriginFault.Failing, $"it answers {status}", asked),
            401 or 403 or 451 => new OriginTrouble(OriginFault.Refused, $"it answers {status}: access is refused"),
            404 or 410 => new OriginTrouble(OriginFault.Gone, $"it answers {status}: the file is not there any more"),
            416 => NotTheFile("it has a shorter file than the model's"),
            _ => NotTheFile($"it answers {status}"),
        };
    }

    private static OriginTrouble? JudgeBody(HttpContentHeaders headers, string path)
    {
        if (headers.ContentEncoding.FirstOrDefault(e => !e.Equals("identity", StringComparison.OrdinalIgnoreCase))
            is { } encoding) return NotTheFile($"it encodes the file ({encoding}), although it was asked not to");
        var isPage = headers.ContentType?.MediaType is { } type
            && type.Equals("text/html", StringComparison.OrdinalIgnoreCase);
        var mayBePage = Path.GetExtension(path).ToUpperInvariant() is ".HTML" or ".HTM";
        return isPage && !mayBePage ? NotTheFile("it gives a web page instead of the file") : null;
    }

    private static OriginTrouble? JudgePart(HttpContentHeaders headers, ByteRange range, long fileBytes)
    {
        if (headers.ContentRange is not { Unit: "bytes", From: { } from, To: { } to } given)
            return NotTheFile("it gives a part of the file and does not say which");
        if (from != range.First || to > range.Last)
            return NotTheFile($"it gives bytes {from}-{to} where {range.First}-{range.Last} were asked for");
        var part = to - from + 1;
        if (given.Length is { } length && length != fileBytes)
            return NotTheFile($"its file has {length} bytes, the model's {fileBytes}");
        return headers.ContentLength is { } body && body != part
            ? NotTheFile($"it gives {body} bytes for a range of {part}")
            : null;
    }

    private static OriginTrouble? JudgeWhole(HttpContentHeaders headers, ByteRange range, long fileBytes)
    {
        if (headers.ContentLength is { } length && length != fileBytes)
            return NotTheFile($"its file has {length} bytes, the model's {fileBytes}");
        return range.First > MaxSkippedBytes
            ? NotTheFile("it gives only whole files, and the range begins too far into this one")
            : null;
    }

    private static OriginTrouble NotTheFile(string detail) => new(OriginFault.NotTheFile, detail);
}
