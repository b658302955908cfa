using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Import.Dependencies;

/// <summary>
/// Visits one model's direct and indirect dependencies, nearest first and each once. It continues through catalogued
/// models by itself. For any other, the caller adds what that needs once it knows.
/// </summary>
public sealed class DependencyWalk(DependencyCatalogue catalogue)
{
    /// <summary>The most dependencies that are visited, since anyone can publish an endless chain.</summary>
    public const int MaxModels = 16;

    private readonly Queue<(string NeededBy, string Reference)> _pending = new();
    private readonly HashSet<string> _seen = [];

    /// <summary>The dependencies that were not visited because of <see cref="MaxModels"/>.</summary>
    public IEnumerable<(string NeededBy, string Reference)> Unvisited => _pending;

    /// <summary>Lists each <see cref="RequiredModel.Reference"/>; empty for null.</summary>
    public static IEnumerable<string> ListReferences(RelatedModels? related) =>
        (related ?? RelatedModels.None).Required.Select(needed => needed.Reference);

    /// <summary>Identifies a reference. Names ignore letter case, but branches and tags do not.</summary>
    public static string GetKey(string reference)
    {
        var (name, revision) = ModelReference.Parse(reference);
        return $"{name.ToLowerInvariant()}@{revision}";
    }

    /// <summary>Leaves out a model that is being added anyway.</summary>
    public void Skip(string reference) => _seen.Add(GetKey(reference));

    /// <summary>Queues a model's dependencies. May be called during <see cref="Visit"/>.</summary>
    public void Add(string neededBy, IEnumerable<string> references)
    {
        foreach (var reference in references)
            if (_seen.Add(GetKey(reference)))
                _pending.Enqueue((neededBy, reference));
    }

    /// <summary>Yields each dependency, whether it is catalogued or not.</summary>
    public IEnumerable<(string NeededBy, string Reference)> Visit()
    {
        for (var visited = 0; visited < MaxModels && _pending.TryDequeue(out var next); visited++)
        {
            Add(next.Reference, ListReferences(catalogue.Resolve(next.Reference).Commit?.Related));
            yield return next;
        }
    }
}
