using System.Buffers;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Detects small text files saved in place of real content: pointers, links and web servers' error responses.
/// </summary>
public static class PlaceholderFileDetector
{
    private static readonly SearchValues<byte> _hexDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>
    /// Maximum size in bytes of a pointer file, which a tool such as Git LFS stores in place of a large file. The value
    /// is git-annex's limit.
    /// </summary>
    public const int MaxPointerBytes = 32 << 10;

    private const int MaxLinkBytes = 4096;
    private const int MaxResponseBytes = 256 << 10;

    private static readonly string[] _errorPrefixes =
    [
        "entry not found", "not found", "404", "403", "401", "429", "500", "502", "503", "504", "access to model",
        "access denied", "accessdenied", "invalid username or password", "invalid credentials", "repository not found",
        "unauthorized", "forbidden", "too many requests", "rate limit", "bad gateway", "gateway time", "error",
        "internal server error", "service unavailable", "upstream connect error", "no such file", "you need to",
        "please log in", "please login", "request has expired", "the specified key does not exist",
    ];

    /// <summary>
    /// Describes a pointer file and how to fetch the real one; returns null for other content. Takes the file's first
    /// <see cref="FileTypeSniffer.HeadBytes"/> bytes, or all if it is shorter.
    /// </summary>
    public static string? DescribePointer(ReadOnlySpan<byte> head, long fileBytes)
    {
        if (fileBytes > MaxPointerBytes) return null;
        if (GitObject.IsLfsPointer(head)) return "it is only a Git LFS pointer; fetch the file with `git lfs pull`";
        if (IsAnnex(head)) return "it is only a git-annex pointer; fetch the file with `git annex get`";
        if (head.StartsWith("# xet version "u8))
            return "it is only a Xet pointer; fetch the file with `git xet checkout` or download it again";
        return fileBytes <= MaxLinkBytes && IsLink(head)
            ? "it contains only the target path of a symbolic link; copy the file at that path instead"
            : null;
    }

    /// <summary>
    /// Describes a server response saved in place of a file, such as "a web page", or returns null. Takes the file's
    /// first <see cref="FileTypeSniffer.HeadBytes"/> bytes, or all if it is shorter. If the file should be binary, JSON
    /// also counts as a response.
    /// </summary>
    public static string? DescribeServerResponse(ReadOnlySpan<byte> head, long fileBytes, bool isBinary)
    {
        var text = PlainTextDetector.Trim(head);
        if (text.IsEmpty || !PlainTextDetector.IsUtf8Text(text)) return null;
        if (PlainTextDetector.StartsWith(text, "<!doctype html") || PlainTextDetector.StartsWith(text, "<html")
            || PlainTextDetector.StartsWith(text, "<head")) return "a web page";
        if (fileBytes > MaxResponseBytes) return null;
        if ((PlainTextDetector.StartsWith(text, "<?xml") && PlainTextDetector.Contains(text, "<error"))
            || PlainTextDetector.StartsWith(text, "<error")) return "an XML error response";
        if (isBinary && text[0] == '{' && IsErrorInJson(text)) return "a JSON error response";
        if (fileBytes > 1024 || text.Contains((byte)'\n')) return null;
        foreach (var prefix in _errorPrefixes)
            if (PlainTextDetector.StartsWith(text, prefix))
                return "a server error message";
        return null;
    }

    /// <summary>
    /// Whether a small JSON file contains only a server error: {"error": "..."}. Takes the file's first
    /// <see cref="FileTypeSniffer.HeadBytes"/> bytes, or all if it is shorter.
    /// </summary>
    public static bool IsBareJsonError(ReadOnlySpan<byte> head, long fileBytes)
    {
        var text = PlainTextDetector.Trim(head);
        if (fileBytes > 1024 || text.IsEmpty || text[0] != '{') return false;
        text = PlainTextDetector.Trim(text[1..]);
        return PlainTextDetector.StartsWith(text, "\"error\"")
            && PlainTextDetector.Trim(text["\"error\"".Length..]).StartsWith(":"u8)
            && PlainTextDetector.Trim(PlainTextDetector.Trim(text["\"error\"".Length..])[1..]).StartsWith("\""u8);
    }

    private static bool IsErrorInJson(ReadOnlySpan<byte> text)
    {
        text = PlainTextDetector.Trim(text[1..]);
        return PlainTextDetector.StartsWith(text, "\"error") || PlainTextDetector.StartsWith(text, "\"message\"")
            || PlainTextDetector.StartsWith(text, "\"detail\"") || PlainTextDetector.StartsWith(text, "\"status\"")
            || PlainTextDetector.StartsWith(text, "\"code\"") || PlainTextDetector.StartsWith(text, "\"success\"");
    }

    // The first form is an unlocked file; the second is a link checked out as text.
    private static bool IsAnnex(ReadOnlySpan<byte> head)
    {
        var line = GetFirstLine(head);
        return line.StartsWith("/annex/objects/"u8) || line.IndexOf(".git/annex/objects/"u8) >= 0;
    }

    /// <summary>
    /// Matches symbolic links stored as files: those of Samba (XSym), Cygwin and Windows Services for Unix, and the
    /// text "../…/blobs/HASH", which zip and some copy tools write for a link in a Hugging Face cache.
    /// </summary>
    private static bool IsLink(ReadOnlySpan<byte> head)
    {
        if (head.StartsWith("XSym\n"u8) || head.StartsWith("!<symlink>"u8) || head.StartsWith("IntxLNK\u0001"u8))
            return true;
        var line = PlainTextDetector.Trim(head);
        var blobs = line.LastIndexOf("/blobs/"u8);
        if (!line.StartsWith("../"u8) || blobs < 0) return false;
        var name = line[(blobs + "/blobs/".Length)..];
        return name.Length is 40 or 64 && !name.ContainsAnyExcept(_hexDigits);
    }

    private static ReadOnlySpan<byte> GetFirstLine(ReadOnlySpan<byte> head)
    {
        var end = head.IndexOfAny((byte)'\n', (byte)'\r');
        return end < 0 ? head : head[..end];
    }
}
