using System.Text.RegularExpressions;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Sites;

/// <summary>A link to a published site.</summary>
/// <param name="Root">The site's folder. Ends with a slash, and has no credentials, query or fragment.</param>
/// <param name="Key">The fingerprint of the key that must have signed the site; null to accept any.</param>
public sealed partial record SiteAddress(Uri Root, string? Key)
{
    private const string KeyPrefix = "#key=";
    private static readonly Uri _anyBase = new("http://localhost/");

    /// <summary>Whether an argument is meant as a web address, valid or not.</summary>
    public static bool IsUrl(string text) =>
        text.StartsWith("http://", StringComparison.OrdinalIgnoreCase)
        || text.StartsWith("https://", StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses the URL of a site, or of any of its pages or feeds, with an optional <c>#key=</c>.</summary>
    /// <exception cref="CommandException">The URL or the key is invalid.</exception>
    public static SiteAddress Parse(string text)
    {
        if (!IsUrl(text) || HttpRedirectPolicy.Resolve(_anyBase, text) is not { } url)
            throw Invalid("is not a valid URL; use the site's address, such as https://example.org/models/");
        if (url.UserInfo.Length > 0) throw Invalid("contains a user name or password; remove it, as a site is public");

        var root = new Uri(url.GetLeftPart(UriPartial.Authority) + PageInSite().Replace(url.AbsolutePath, "") + "/");
        // Other fragments are anchors in a page. A damaged pin must not pass for one, or it would pin nothing.
        if (!PinLike().IsMatch(url.Query + url.Fragment)) return new SiteAddress(root, null);
        return url.Fragment.StartsWith(KeyPrefix, StringComparison.OrdinalIgnoreCase)
            && NetworkId.TryParse(url.Fragment[KeyPrefix.Length..], out var key) ? new SiteAddress(root, $"{key}")
            : throw Invalid($"has an invalid key; copy the whole link, which ends with {KeyPrefix} and 52 characters");

        CommandException Invalid(string reason) =>
            new CommandException(ErrorCode.BadUrl, $"'{UrlPasswordRedactor.Mask(text)}' {reason}");
    }

    /// <inheritdoc/>
    public override string ToString() => Key is null ? Root.AbsoluteUri : Root.AbsoluteUri + KeyPrefix + Key;

    [GeneratedRegex(@"(/models/[0-9a-f]{64}(/[^/]*)?|/[^/]*\.(html|json|xml)|/)$")]
    private static partial Regex PageInSite();

    [GeneratedRegex("[#?&]key|#.*(=|[a-z2-7]{32})", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex PinLike();
}
