using System.Collections.Concurrent;
using System.Collections.Immutable;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// The file changes that the replica loop last acted on, per in-place folder. The loop compares stamps both when the
/// monitor asks and after an engine file error. The monitor therefore checks here: on its own it would miss files that
/// disappeared and returned between two of its checks.
/// </summary>
internal sealed class InPlaceFindings
{
    private readonly ConcurrentDictionary<LocalModelKey, string> _found = [];

    /// <summary>Records the changes found in a folder.</summary>
    public void Set(LocalModelKey key, ImmutableArray<FileChange> changes) => _found[key] = Format(changes);

    /// <summary>Whether these are the changes last acted on; false for a folder that has not been checked.</summary>
    public bool Matches(LocalModelKey key, ImmutableArray<FileChange> changes) =>
        _found.TryGetValue(key, out var found) && found == Format(changes);

    private static string Format(ImmutableArray<FileChange> changes) =>
        string.Join('\n', changes.Select(change => change.Reason));
}
