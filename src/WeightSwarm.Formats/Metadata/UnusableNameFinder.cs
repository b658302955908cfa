using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// Finds the files of a publisher's commit that a model cannot hold, because of an invalid name or one that differs
/// from another only in case. Of two such names, the model keeps the first by these rules:
/// <list type="number">
/// <item>The one in the larger set of shards, so that a set stays whole.</item>
/// <item>Weights, which matters if the names of two folders collide.</item>
/// <item>README.md.</item>
/// <item>The one in lower case, as loaders spell it, but for a licence or notice the one in upper case.</item>
/// </list>
/// The choice decides a model's ID, so it depends only on the set of paths and must not change.
/// </summary>
public static class UnusableNameFinder
{
    /// <summary>Returns the paths to leave out in ordinal order, each with a phrase that says why.</summary>
    public static ImmutableSortedDictionary<string, string> Find(IEnumerable<string> paths)
    {
        var unusable = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        var names = new PathCollisionDetector();
        var ranked = paths.Distinct().GroupBy(path => ShardFileName.Parse(path)?.SetKey ?? path)
            .SelectMany(set => set.Select(path => (Path: path, Shards: set.Count())))
            .OrderByDescending(
                file => (file.Shards, ModelFileNames.IsWeightsName(file.Path), file.Path == "README.md"))
            .ThenBy(file => CompanionFileFinder.IsDocument(file.Path) ? file.Path : "", StringComparer.Ordinal)
            .ThenByDescending(file => file.Path, StringComparer.Ordinal).Select(file => file.Path);
        foreach (var path in ranked)
            if (ModelPath.Validate(path) is { } fault) unusable[path] = $"it {fault}";
            else if (names.Add(path) is { } collision) unusable[path] = collision;
        return unusable.ToImmutable();
    }
}
