using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>Formats notes for the owner about files that were left out of a model.</summary>
internal static class ExcludedFileMessages
{
    private const int MaxListed = 6, MaxSecretsListed = 30;

    /// <summary>
    /// Returns one line for each reason for leaving files out: they look like keys or tokens, they match
    /// <c>--exclude</c>, or they are skipped by default.
    /// </summary>
    public static IEnumerable<string> Format(IReadOnlyCollection<SkippedPath> leftOut)
    {
        var secrets = leftOut.Where(item => item.Kind == FileSkipReason.Secret).ToList();
        var excluded = leftOut.Where(item => item.Kind == FileSkipReason.Excluded).ToList();
        var junk = leftOut.Where(item => item.Kind == FileSkipReason.Junk).ToList();
        if (secrets.Count > 0)
            yield return "warning: left out because they look like keys or access tokens: " +
                $"{FormatNames(secrets, MaxSecretsListed)}; use --include GLOB to add them";
        if (excluded.Count > 0) yield return $"left out by --exclude: {FormatNames(excluded, MaxListed)}";
        if (junk.Count > 0)
            yield return $"left out: {FormatNames(junk, MaxListed)}; use --include GLOB to add them";
    }

    /// <summary>Warns if a catalogued model has files that look like secrets, which <c>add</c> excludes.</summary>
    public static IEnumerable<string> WarnOfPublishedSecrets(CatalogueEntry entry, IEnumerable<string> paths)
    {
        var secrets = paths.Where(ModelFileFilter.IsSecret).Select(path => new SkippedPath(path, FileSkipReason.Secret))
            .ToList();
        if (secrets.Count > 0)
            yield return $"warning: {entry.Model}@{entry.Revision} was catalogued with files that look like keys or " +
                $"access tokens: {FormatNames(secrets, MaxSecretsListed)}; revoke them, because others have copies";
    }

    /// <summary>Warns of downloaded files that were kept although they appear to contain a secret.</summary>
    public static IEnumerable<string> WarnOfKeptSecrets(FolderScanResult scan)
    {
        var secrets = scan.Files.Where(file => file.PublishedSecret is not null)
            .Select(file => new SkippedPath(file.Path, FileSkipReason.Secret, file.PublishedSecret!)).ToList();
        if (secrets.Count > 0)
            yield return "warning: kept files that appear to contain secrets, because the model needs them and " +
                "Hugging Face has already published them: " +
                $"{FormatNames(secrets, MaxSecretsListed)}; ask the model's author to revoke these secrets";
    }

    private static string FormatNames(List<SkippedPath> items, int max)
    {
        var names = items.Take(max)
            .Select(item => item.Content.Length == 0 ? $"'{item.Path}'" : $"'{item.Path}' ({item.Content})");
        var more = items.Count > max ? $", and {items.Count - max} more" : "";
        return string.Join(", ", names) + more;
    }
}
