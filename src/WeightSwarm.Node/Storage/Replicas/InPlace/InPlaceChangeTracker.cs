using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Remembers which file changes the replica loop last handled in each folder that is served in place. The loop looks
/// for changes both at the folder monitor's request and after a file error, so the monitor compares with this record:
/// on its own it would miss files that disappeared and returned between two of its checks.
/// </summary>
internal sealed class InPlaceChangeTracker
{
    private readonly ConcurrentDictionary<LocalModelKey, string> _found = [];

    public void Set(LocalModelKey key, ImmutableArray<FileChange> changes) => _found[key] = Format(changes);

    /// <summary>Whether these changes are the last ones handled for the folder; false if never checked.</summary>
    public bool Matches(LocalModelKey key, ImmutableArray<FileChange> changes) =>
        _found.TryGetValue(key, out var found) && found == Format(changes);

    private static string Format(ImmutableArray<FileChange> changes) =>
        string.Join('\n', changes.Select(change => change.Reason));
}
