using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>Formats notes for the owner about files that were left out of a model.</summary>
internal static class LeftOutNotes
{
    private const int MaxNamed = 6, MaxSecretsNamed = 30;

    /// <summary>Returns up to three lines: a warning about secrets, the excluded files, and the junk files.</summary>
    public static IEnumerable<string> Of(IReadOnlyCollection<LeftOut> leftOut)
    {
        var secrets = leftOut.Where(item => item.Kind == LeftOutKind.Secret).ToList();
        var excluded = leftOut.Where(item => item.Kind == LeftOutKind.Excluded).ToList();
        var litter = leftOut.Where(item => item.Kind == LeftOutKind.Litter).ToList();
        if (secrets.Count > 0)
            yield return $"warning: left out because they look like keys or access tokens: " +
                $"{Names(secrets, MaxSecretsNamed)}; use --include GLOB to add them";
        if (excluded.Count > 0) yield return $"left out by --exclude: {Names(excluded, MaxNamed)}";
        if (litter.Count > 0)
            yield return $"left out: {Names(litter, MaxNamed)}; use --include GLOB to add them";
    }

    /// <summary>Warns if a catalogued model has files that would now be left out as secrets.</summary>
    public static IEnumerable<string> Published(Entry entry, IEnumerable<string> paths)
    {
        var secrets = paths.Where(FileChoice.IsSecret).Select(path => new LeftOut(path, LeftOutKind.Secret)).ToList();
        if (secrets.Count > 0)
            yield return $"warning: {entry.Model}@{entry.Revision} was catalogued with files that look like keys or " +
                $"access tokens: {Names(secrets, MaxSecretsNamed)}; revoke them, because others have copies";
    }

    private static string Names(List<LeftOut> items, int max)
    {
        var names = items.Take(max)
            .Select(item => item.Content.Length == 0 ? $"'{item.Path}'" : $"'{item.Path}' ({item.Content})");
        var more = items.Count > max ? $", and {items.Count - max} more" : "";
        return string.Join(", ", names) + more;
    }
}
