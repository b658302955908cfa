using System.Security.Cryptography;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Sites;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Selects the models to add from a server. The JSON names are a stored format.</summary>
/// <param name="Source">ORG, ORG/GLOB, collections/OWNER/SLUG, or a site's URL with a trailing slash.</param>
/// <param name="Hub">The server's URL without a trailing slash.</param>
/// <param name="IsOnce">Whether <c>add</c> created the rule, which ends with the models listed then.</param>
public sealed record FollowRule(string Source, string Hub, bool IsOnce)
{
    internal const string DefaultLicences = "default";

    /// <summary>The total size of the models that the rule may add; 0 is unlimited.</summary>
    public long BudgetBytes { get; init; }

    /// <summary>0 is unlimited.</summary>
    public long MaxModelBytes { get; init; }

    /// <summary>The fewest likes that a repository must have; 0 for no limit.</summary>
    public uint MinLikes { get; init; }

    /// <summary>Target number of replicas; 0 uses the network's default.</summary>
    public uint Copies { get; init; }

    /// <summary>The licences to accept.</summary>
    public required IReadOnlyList<string> Licences { get; init; }

    /// <summary>Patterns of what to leave out.</summary>
    public required IReadOnlyList<string> Exclude { get; init; }

    /// <summary>The command's proxy variables, without credentials.</summary>
    public ProxyEnvironmentVariables? Proxy { get; init; }

    /// <summary>Null unless the source is another network's site.</summary>
    public SitePin? Site { get; init; }

    /// <summary>Whether the source is another network's site rather than a hub.</summary>
    internal bool IsMirror => Site is not null;

    /// <summary>Identifies the rule, and is safe as a file name.</summary>
    internal string Key => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{Source.ToLowerInvariant()} {IsOnce}")), 0, 8);

    /// <summary>Null for a collection.</summary>
    internal string? Organisation =>
        Source.StartsWith(FollowSource.CollectionPrefix, StringComparison.Ordinal) ? null : Source.Split('/')[0];

    /// <summary>
    /// Whether the rule waits for a lab's new publications, unlike a mirror or a round of <c>add</c>.
    /// </summary>
    internal bool AwaitsPublications => !IsOnce && !IsMirror;

    /// <summary>The command that changes or resumes this rule.</summary>
    internal string Command => $"weightswarm follow {ShellQuoting.Quote(Source)}";

    internal static FollowRule Create(string source, string hub, bool isOnce) =>
        new(source, hub, isOnce) { Licences = [DefaultLicences], Exclude = [] };

    /// <summary>Creates a mirror, which accepts every licence that the other network has accepted.</summary>
    internal static FollowRule Create(SiteAddress site) =>
        new(site.Root.AbsoluteUri, site.Root.AbsoluteUri.TrimEnd('/'), IsOnce: false)
        {
            Licences = ["*"],
            Exclude = [],
            Site = new(site.Key, 0),
        };

    /// <summary>Applies the options that are set. Exclusions accumulate, so that none is lifted by accident.</summary>
    /// <exception cref="CommandException">An option is invalid.</exception>
    internal FollowRule With(V1.FollowOptions options) => this with
    {
        BudgetBytes = options.HasBudgetBytes ? long.CreateSaturating(options.BudgetBytes) : BudgetBytes,
        MaxModelBytes = options.HasMaxModelBytes ? long.CreateSaturating(options.MaxModelBytes) : MaxModelBytes,
        MinLikes = !options.HasMinLikes ? MinLikes : !IsMirror || options.MinLikes == 0 ? options.MinLikes
            : throw new CommandException(ErrorCode.BadNumber, $"{Source} lists no likes, so set no minimum of likes"),
        Copies = options.DefaultCopies ? 0 : options.Copies == 0 ? Copies : options.Copies <= 64 ? options.Copies
            : throw new CommandException(
                ErrorCode.BadCopies, $"the number of copies must be from 1 to 64, not {options.Copies}"),
        Licences = SplitList(options.Licences) is [_, ..] licences ? [.. licences.Select(ParseLicence)] : Licences,
        Exclude = [.. Exclude.Except(options.StopExcluding).Union(SplitList(options.Exclude).Select(ParseExclusion))],
    };

    /// <summary>Returns the rule for the same pattern in another organisation. Not for a collection.</summary>
    internal FollowRule WithOrganisation(string name) => this with { Source = name + Source[Organisation!.Length..] };

    /// <summary>
    /// Returns a limit that leaves the given bytes once the share for new publications has been taken.
    /// </summary>
    internal long AddReserve(long bytes) => AwaitsPublications ? bytes + bytes / 3 + 1 : bytes;

    internal bool Covers(string name) =>
        Organisation is null || Matches(Source == Organisation ? Source + "/*" : Source, name);

    internal bool Accepts(string licence) => LicenceExpression.Parse(licence).IsCoveredBy(Licences
        .Select(pattern => pattern.ToLowerInvariant())
        .SelectMany(pattern => pattern == DefaultLicences
            ? ModelLicence.Permissive : [pattern, $"licenseref-{pattern}"]));

    /// <summary>Matches ORG/MODEL, ignoring case. A pattern without a slash applies to MODEL.</summary>
    public static bool Matches(string pattern, string name) =>
        new FileGlob($"**/{pattern.ToLowerInvariant()}").Matches(name.ToLowerInvariant());

    private static string[] SplitList(IEnumerable<string> values) =>
        string.Join(',', values).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static string ParseLicence(string text) => text == DefaultLicences || text.AsSpan().ContainsAny('*', '?')
        ? text : new AddOptions { Licence = text }.ParseLicence();

    private static string ParseExclusion(string pattern) => pattern.Split('/') is { Length: <= 2 } parts
        && parts.All(part => part.Length is > 0 and <= ModelName.MaxPartLength
            && part.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '*' or '?'))
        ? pattern : throw new CommandException(
            ErrorCode.BadPattern,
            $"the exclusion '{pattern}' cannot match a repository's name: use * and ?, as in '*-GGUF'");
}

/// <summary>A site's key fingerprint, or null before first use, and its last catalogue's Unix milliseconds.</summary>
public sealed record SitePin(string? Key, long UpdatedMs)
{
    /// <summary>Returns the pin for a catalogue that was read from <paramref name="url"/>.</summary>
    /// <exception cref="CommandException">The catalogue has another key, or is older than the last one.</exception>
    internal SitePin Accept(string url, SiteCatalogue catalogue, long nowMs)
    {
        if (Key is not null && Key != catalogue.Key)
            throw new CommandException(
                ErrorCode.SiteChanged,
                $"{url} is signed with the key {catalogue.Key} instead of {Key}. Only if its publisher confirms that " +
                $"key, accept it with `weightswarm follow {ShellQuoting.Quote($"{url}#key={catalogue.Key}")}`");
        if (catalogue.UpdatedMs < UpdatedMs)
            throw new CommandException(
                ErrorCode.SiteChanged,
                $"{url} serves an older catalogue than before: ask its publisher to update the site, or accept it " +
                $"with `weightswarm follow {ShellQuoting.Quote($"{url}#key={Key}")}`");
        // A wrong clock at the site must not make every later catalogue look old.
        return new(catalogue.Key, Math.Min(catalogue.UpdatedMs, nowMs));
    }
}
