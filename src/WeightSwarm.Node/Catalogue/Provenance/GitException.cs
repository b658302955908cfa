using System.Text.RegularExpressions;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>A failure to run git or to get a commit from it.</summary>
public sealed partial class GitException(string message, Exception? inner = null) : Exception(message, inner)
{
    private const string Fatal = "fatal: ";
    private const int MaxReasonLength = 200;

    /// <summary>Whether the failure is permanent, so that a retry at any later time would fail too.</summary>
    public bool IsFinal { get; init; }

    /// <summary>
    /// Whether the server responded but does not serve Git to this client. Its operator may change that, but not within
    /// seconds. False for a rate limit or an outage.
    /// </summary>
    public bool IsRefusal { get; private init; }

    /// <summary>The HTTP status that made git fail; null if it reported none.</summary>
    public HttpStatusCode? Status { get; private init; }

    /// <summary>Creates the error for a failed run of git from its standard error, in the C locale.</summary>
    internal static GitException FromErrorOutput(string errors)
    {
        var lines = errors.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var reason = Array.Find(lines, line => line.StartsWith(Fatal, StringComparison.Ordinal))?[Fatal.Length..]
            ?? lines.LastOrDefault("no reason given");
        if (reason.Length > MaxReasonLength) reason = reason[..MaxReasonLength] + "…";
        // Git also prints the body of an error page, which may contain any text.
        var own = Array.FindAll(lines, line => !line.StartsWith("remote:", StringComparison.Ordinal));
        var status = own.Select(ParseStatus).FirstOrDefault(found => found is not null);
        return new GitException($"git failed: {reason}")
        {
            Status = status,
            IsRefusal = status is { } known ? !IsTemporary(known) : own.Any(NoGitProtocol().IsMatch),
        };
    }

    private static HttpStatusCode? ParseStatus(string line)
    {
        if (line.EndsWith("' not found", StringComparison.Ordinal)) return HttpStatusCode.NotFound;
        if (line.Contains("could not read Username", StringComparison.Ordinal)) return HttpStatusCode.Unauthorized;
        return ReturnedStatus().Match(line) is { Success: true } match
            ? (HttpStatusCode)int.Parse(match.ValueSpan, CultureInfo.InvariantCulture) : null;
    }

    private static bool IsTemporary(HttpStatusCode status) =>
        status is HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests
            or (>= HttpStatusCode.InternalServerError and not HttpStatusCode.NotImplemented);

    [GeneratedRegex("(?<=returned error: |RPC failed; HTTP )[3-5][0-9]{2}")]
    private static partial Regex ReturnedStatus();

    // Git's wording when a server returns a web page, or Git's static files, with status 200.
    [GeneratedRegex(@"is this a git repository\?|does not support shallow")]
    private static partial Regex NoGitProtocol();
}
