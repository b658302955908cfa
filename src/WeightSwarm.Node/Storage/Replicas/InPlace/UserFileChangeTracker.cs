using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Remembers the changes to the user's own files that <see cref="UserFileSeeder"/> last acted on, perhaps after a read
/// error. <see cref="UserFileMonitor"/> compares with these, not with its own last poll, or it would miss a file that
/// disappeared and returned between two polls.
/// </summary>
internal sealed class UserFileChangeTracker
{
    private readonly ConcurrentDictionary<LocalModelKey, string> _found = [];

    public void Set(LocalModelKey key, ImmutableArray<FileChange> changes) => _found[key] = Format(changes);

    /// <summary>Whether <see cref="Set"/> was last called with the same changes for this folder.</summary>
    public bool Matches(LocalModelKey key, ImmutableArray<FileChange> changes) =>
        _found.TryGetValue(key, out var found) && found == Format(changes);

    private static string Format(ImmutableArray<FileChange> changes) =>
        string.Join('\n', changes.Select(change => $"{change.Reason} {change.SameSizeStamp}"));
}
