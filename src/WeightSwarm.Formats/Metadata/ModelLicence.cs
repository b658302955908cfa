using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Formats.Metadata;

/// <summary>A model's licence according to its card and its licence files, whichever command adds it.</summary>
/// <param name="Id">An SPDX expression; empty if the licence is unknown.</param>
/// <param name="Problem">Why the card's licence cannot be used; empty if it can, or the card has none.</param>
public sealed record ModelLicence(string Id, string Problem = "")
{
    /// <summary>The identifier for terms that have no name of their own.</summary>
    public const string Other = "LicenseRef-other";

    /// <summary>The size of the largest licence file that is hashed for <see cref="Files"/>.</summary>
    public const int MaxFileBytes = 1 << 20;

    /// <summary>Lower-case patterns of the licences that allow anyone to redistribute files, for any purpose.</summary>
    public static ImmutableArray<string> Permissive { get; } =
    [
        "apache-2.0", "mit", "mit-0", "bsd-2-clause", "bsd-3-clause", "bsd-3-clause-clear", "0bsd", "isc", "unlicense",
        "cc0-1.0", "cc-by-?.?", "cc-by-sa-?.?", "openmdw-1.0", "licenseref-openmdw-1.1",
    ];

    /// <summary>How a licence file contradicts the card; usually empty. <see cref="Id"/> then names both.</summary>
    public string Conflict { get; init; } = "";

    /// <summary>The card's licence; see <see cref="ParseTag"/>.</summary>
    public string Tag { get; init; } = "";

    /// <summary>The files for which <see cref="CoversWeights"/> holds. A hash is in hex, or empty if unknown.</summary>
    public IReadOnlyList<(string Path, string Sha256)> Files { get; init; } = [];

    /// <summary>Whether <see cref="Id"/> is that of a catalogued revision with the same tag and files.</summary>
    public bool IsInherited { get; init; }

    /// <summary>Returns a card's licence as an SPDX expression; empty only if the card names none.</summary>
    public static string ParseTag(IReadOnlyList<string> tags, string name) =>
        tags.Count == 0 ? "" : LicenceNameParser.ParseCard(tags, name).Licence ?? "LicenseRef-unknown";

    /// <summary>Whether a relative path is a licence file that may cover the weights, unlike LICENSE-CODE.</summary>
    public static bool CoversWeights(string path) =>
        CompanionFileFinder.IsLicence(path) && !path.Contains("code", StringComparison.OrdinalIgnoreCase);

    /// <summary>Takes the card's licence, or else the one that all licence files state.</summary>
    /// <param name="tags">The card's "license" values; may be empty.</param>
    /// <param name="name">The card's "license_name"; may be empty.</param>
    /// <param name="texts">The start of each file for which <see cref="CoversWeights"/> holds.</param>
    public static ModelLicence Decide(IReadOnlyList<string> tags, string name, IReadOnlyList<string> texts)
    {
        if (tags.Count == 0) return new(LicenceTextDetector.IdentifyAll(texts) ?? "");
        var card = LicenceNameParser.ParseCard(tags, name);
        if (card.Licence is not { } tagged) return new("", card.Reason) { Tag = ParseTag(tags, name) };
        var stated = texts.Select(text => FindOtherTerms(tagged, text)).FirstOrDefault(terms => terms is not null);
        if (stated is null) return new(tagged) { Tag = tagged };
        var both = tagged.Contains(" OR ", StringComparison.Ordinal) ? $"({tagged})" : tagged;
        return new($"{both} AND {stated}")
        {
            Tag = tagged,
            Conflict = $"its card says {tagged}, but its licence file " +
                (stated == Other ? "has other terms" : $"says {stated}"),
        };
    }

    /// <summary>Whether two licences are equivalent: GPL-3.0 is the older spelling of GPL-3.0-only.</summary>
    public static bool AreSame(string left, string right) =>
        left.Replace("-only", "", StringComparison.Ordinal) == right.Replace("-only", "", StringComparison.Ordinal);

    internal static bool IsPermissive(string licence) => LicenceExpression.Parse(licence).IsCoveredBy(Permissive);

    /// <summary>Returns the licence of a text that contradicts the tagged one; null if it does not.</summary>
    private static string? FindOtherTerms(string tagged, string text)
    {
        var isPermissive = IsPermissive(tagged);
        // Such a tag already tells everyone to read the terms, and their titles vary too much to compare.
        if (!isPermissive && tagged.Contains("LicenseRef-", StringComparison.Ordinal)) return null;
        if (LicenceTextDetector.Identify(text) is { } stated)
            return tagged.Split(' ', '(', ')').Any(one => AreSame(one, stated)) ? null : stated;
        return isPermissive && LicenceTextDetector.HasTerms(text) ? Other : null;
    }
}
