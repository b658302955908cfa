using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Remembers which file changes were last handled in each model folder that the owner shares. The folder monitor
/// compares with this record rather than with its own last check, because a file error can also cause changes to be
/// handled. Otherwise it would miss files that disappeared and returned between two of its checks.
/// </summary>
internal sealed class UserFileChangeTracker
{
    private readonly ConcurrentDictionary<LocalModelKey, string> _found = [];

    public void Set(LocalModelKey key, ImmutableArray<FileChange> changes) => _found[key] = Format(changes);

    /// <summary>Whether the changes equal those last handled for the folder; false if it was never checked.</summary>
    public bool Matches(LocalModelKey key, ImmutableArray<FileChange> changes) =>
        _found.TryGetValue(key, out var found) && found == Format(changes);

    private static string Format(ImmutableArray<FileChange> changes) =>
        string.Join('\n', changes.Select(change => $"{change.Reason} {change.SameSizeStamp}"));
}
