using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>Formats notes for the owner about the files that a model includes and leaves out.</summary>
public static class ExcludedFileMessages
{
    private const int MaxListed = 6, MaxSecretsListed = 30;
    private const string SecretsWarning = "warning: left out because they look like keys or access tokens: ";

    /// <summary>Returns one line for each <see cref="FileSkipReason"/> that occurs.</summary>
    public static IEnumerable<string> Format(IReadOnlyCollection<SkippedPath> leftOut)
    {
        var secrets = leftOut.Where(item => item.Kind == FileSkipReason.Secret).ToList();
        var excluded = leftOut.Where(item => item.Kind == FileSkipReason.Excluded).ToList();
        var junk = leftOut.Where(item => item.Kind == FileSkipReason.Junk).ToList();
        var unusable = leftOut.Where(item => item.Kind == FileSkipReason.Unusable).ToList();
        var pointers = leftOut.Where(item => item.Kind == FileSkipReason.LfsPointer).ToList();
        if (secrets.Count > 0)
            yield return $"{SecretsWarning}{FormatNames(secrets, MaxSecretsListed)}; " +
                (secrets.Find(item => LoaderFiles.MayBeLoaded(item.Path)) is { } needed
                    ? $"the model may not load without '{needed.Path}'; " : "") + "use --include PATH to add one";
        if (unusable.Count > 0)
            yield return "warning: left out because some disks cannot hold their names: " +
                $"{FormatNames(unusable, MaxSecretsListed)}; check that the model loads without them";
        if (pointers.Count > 0)
            yield return $"left out because they are only Git LFS pointers: {FormatNames(pointers, MaxListed)}; to " +
                "add them, run `git lfs pull` first";
        if (excluded.Count > 0) yield return $"left out by --exclude: {FormatNames(excluded, MaxListed)}";
        if (junk.Count > 0)
            yield return $"left out: {FormatNames(junk, MaxListed)}; use --include GLOB to add them";
    }

    /// <summary>Warns if a catalogued model has files that look like secrets, which <c>add</c> excludes.</summary>
    internal static IEnumerable<string> WarnOfPublishedSecrets(CatalogueEntry entry, FolderScanResult scan)
    {
        var secrets = Select(scan, file => !file.IsFromPublisher && ModelFileFilter.IsSecret(file.Path, file.Bytes));
        if (secrets.Count > 0)
            yield return $"warning: {entry.Model}@{entry.Revision} was catalogued with files that look like keys or " +
                $"access tokens: {FormatNames(secrets, MaxSecretsListed)}; revoke them, because others have copies";
    }

    /// <summary>Finds the warning of <see cref="Format"/> about secrets among a result's notes, or null.</summary>
    internal static string? FindSecretsWarning(IEnumerable<string> notes) =>
        notes.FirstOrDefault(note => note.StartsWith(SecretsWarning, StringComparison.Ordinal));

    /// <summary>Names the published files that the owner may not expect, because they are easy to overlook.</summary>
    internal static IEnumerable<string> ListUnexpected(FolderScanResult scan)
    {
        foreach (var (path, target) in scan.NamedLinks)
            yield return $"includes {ShellQuoting.Quote(target)}, which '{path}' links to";
        var named = Select(scan, file => file.IsFromPublisher && ModelFileFilter.IsSecret(file.Path, file.Bytes));
        if (named is [_, ..])
            yield return "warning: kept files that are named like secrets, because they are in the publisher's " +
                $"commit: {FormatNames(named, MaxSecretsListed)}; use --exclude GLOB to leave them out";
        if (Select(scan, file => !file.IsFromPublisher && !file.IsIncluded && ModelFileFilter.IsHidden(file.Path))
            is [_, ..] hidden)
            yield return $"includes hidden files: {FormatNames(hidden, MaxSecretsListed)}; use --exclude GLOB to " +
                "leave them out";
    }

    /// <summary>Reports how much of a model repeats its weights in other formats, and how to leave that out.</summary>
    public static IEnumerable<string> DescribeDuplicates(IReadOnlyCollection<(string Path, long Bytes)> files)
    {
        if (DuplicateFormatFinder.Find(files).ToList() is not [_, ..] found) yield break;
        var (bytes, total) = (found.Sum(format => format.Bytes), Math.Max(1, files.Sum(file => file.Bytes)));
        yield return $"{ByteSize.Format(bytes)} of {ByteSize.Format(total)} ({100.0 * bytes / total:0} %) appear to " +
            "be duplicate formats of the same weights; to leave them out, use " +
            $"`{string.Join(' ', found.Select(format => $"--exclude '{format.Pattern}'"))}`";
    }

    private static List<SkippedPath> Select(FolderScanResult scan, Func<ScannedFile, bool> predicate) =>
        [.. scan.Files.Where(predicate).Select(file => new SkippedPath(file.Path, FileSkipReason.Secret))];

    private static string FormatNames(List<SkippedPath> items, int max)
    {
        var names = items.Take(max)
            .Select(item => item.Content.Length == 0 ? $"'{item.Path}'" : $"'{item.Path}' ({item.Content})");
        var more = items.Count > max ? $", and {items.Count - max} more" : "";
        return PlainText.Sanitise(string.Join(", ", names)) + more;
    }
}
