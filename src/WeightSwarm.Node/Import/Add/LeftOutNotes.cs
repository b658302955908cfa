using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>What the owner of a folder should hear about that which is no part of the model.</summary>
internal static class LeftOutNotes
{
    private const int MaxNamed = 6, MaxSecretsNamed = 30;

    /// <summary>One line for secrets, as a warning, one for what the owner excludes, and one for litter.</summary>
    public static IEnumerable<string> Of(IReadOnlyCollection<LeftOut> leftOut)
    {
        var secrets = leftOut.Where(item => item.Kind == LeftOutKind.Secret).ToList();
        var excluded = leftOut.Where(item => item.Kind == LeftOutKind.Excluded).ToList();
        var litter = leftOut.Where(item => item.Kind == LeftOutKind.Litter).ToList();
        if (secrets.Count > 0)
            yield return $"warning: left out, since they look like keys or access tokens: "
                + $"{Names(secrets, MaxSecretsNamed)}; --include GLOB takes them";
        if (excluded.Count > 0) yield return $"left out by --exclude: {Names(excluded, MaxNamed)}";
        if (litter.Count > 0)
            yield return $"left out: {Names(litter, MaxNamed)}; --include GLOB takes them";
    }

    /// <summary>A warning where a catalogued model has files that would be left out as secrets today.</summary>
    public static IEnumerable<string> Published(Entry entry, IEnumerable<string> paths)
    {
        var secrets = paths.Where(FileChoice.IsSecret).Select(path => new LeftOut(path, LeftOutKind.Secret)).ToList();
        if (secrets.Count > 0)
            yield return $"warning: {entry.Model}@{entry.Revision} was catalogued with what looks like keys or access "
                + $"tokens: {Names(secrets, MaxSecretsNamed)}; make them void, for others have copies of them";
    }

    private static string Names(List<LeftOut> items, int max)
    {
        var names = items.Take(max)
            .Select(item => item.Content.Length == 0 ? $"'{item.Path}'" : $"'{item.Path}' ({item.Content})");
        var more = items.Count > max ? $", and {items.Count - max} more" : "";
        return string.Join(", ", names) + more;
    }
}
