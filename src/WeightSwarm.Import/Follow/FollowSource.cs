using System.Text.RegularExpressions;
using WeightSwarm.Import.Sites;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Parses the name of a group of models: an organisation, a pattern within one, or a collection.</summary>
public static partial class FollowSource
{
    internal const string CollectionPrefix = "collections/";

    /// <summary>Whether an argument of <c>add</c> names several models: ORG/GLOB or a collection.</summary>
    public static bool IsGroup(string text, string hub)
    {
        var source = Split(text, hub).Source;
        if (!SourceRegex().IsMatch(source)) return false;
        var isCollection = source.Count('/') == 2;
        return isCollection || source.AsSpan().ContainsAny('*', '?');
    }

    /// <summary>
    /// Returns the source that a pattern, or a link to a lab or collection on Hugging Face or the hub, names; null for
    /// any other text. A link to a lab looks like one to an early model without an organisation.
    /// </summary>
    public static string? FindGroup(string text, string hub)
    {
        var (source, server) = Split(text, hub);
        if (server.Length > 0 && !IsHub(text, server, hub)) return null;
        var isLab = server.Length > 0 && !source.Contains('/') && SourceRegex().IsMatch(source);
        return isLab || IsGroup(text, hub) ? source : null;
    }

    /// <summary>
    /// Returns ORG, ORG/GLOB or collections/OWNER/SLUG, and the server's URL with a slash if the text has one.
    /// </summary>
    /// <exception cref="CommandException">The text is none of these.</exception>
    internal static (string Source, string Server) Parse(string text, string hub)
    {
        var (source, server) = Split(text, hub);
        if (!SourceRegex().IsMatch(source))
            throw new CommandException(
                ErrorCode.BadName,
                $"'{UrlPasswordRedactor.Mask(text)}' cannot be followed: give ORG, 'ORG/GLOB', or the URL of a " +
                "collection or a published catalogue. Datasets are added one at a time, with `weightswarm add URL`");
        return (source.EndsWith("/*", StringComparison.Ordinal) ? source[..^2] : source, server);
    }

    /// <summary>
    /// Returns the site that a text may name, or null. It is ambiguous if it could also be an organisation on a hub.
    /// </summary>
    /// <exception cref="CommandException">The text is a URL, but not a valid one.</exception>
    internal static (SiteAddress? Site, bool IsAmbiguous) ParseSite(string text, string hub)
    {
        if (!SiteAddress.IsUrl(text) || IsGroup(text, hub)) return (null, false);
        var (source, server) = Split(text, hub);
        if (IsHub(text, server, hub))
            return (text.Contains("#key=", StringComparison.Ordinal) ? SiteAddress.Parse(text) : null, false);
        var site = SiteAddress.Parse(text);
        return (site, site.Key is null && SourceRegex().IsMatch(source));
    }

    private static bool IsHub(string text, string server, string hub) => server == hub.TrimEnd('/') + "/"
        || ServerRegex().IsMatch(text.Split("://", 2)[^1].Split('@')[^1] + "/");

    private static (string Source, string Server) Split(string text, string hub)
    {
        // A hub may be below a path.
        var root = hub.TrimEnd('/') + "/";
        var server = hub.Length > 0 && text.StartsWith(root, StringComparison.Ordinal)
            ? root : ServerRegex().Match(text).Value;
        if (server.Length == 0) return (text.TrimEnd('/'), "");
        var path = text[server.Length..].Split('?', '#')[0].TrimEnd('/');
        return (path.Split('/') is [var organisation, "models"] ? organisation : path, server);
    }

    [GeneratedRegex(@"^(https?://[^/]+|(www\.)?huggingface\.co|hf\.co)/", RegexOptions.IgnoreCase)]
    private static partial Regex ServerRegex();

    [GeneratedRegex(@"^(collections(/[A-Za-z0-9][A-Za-z0-9_.-]{0,159}){2}|(?!(collections|datasets|spaces)(/|\z))" +
        @"[A-Za-z0-9][A-Za-z0-9_.-]{0,95}(/[A-Za-z0-9_.*?-]{1,96})?)\z")]
    private static partial Regex SourceRegex();
}
