using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Remembers which changes to the user's own files <see cref="InPlaceModelSeeder"/> last handled. The seeder can notice
/// a change first, through a read error. <see cref="UserFileMonitor"/> therefore compares with this record and not with
/// its own last poll, or it would miss a file that disappeared and returned between two polls.
/// </summary>
internal sealed class UserFileChangeTracker
{
    private readonly ConcurrentDictionary<LocalModelKey, string> _found = [];

    public void Set(LocalModelKey key, ImmutableArray<FileChange> changes) => _found[key] = Format(changes);

    /// <summary>Whether exactly these changes to a folder's files have already been handled.</summary>
    public bool Matches(LocalModelKey key, ImmutableArray<FileChange> changes) =>
        _found.TryGetValue(key, out var found) && found == Format(changes);

    private static string Format(ImmutableArray<FileChange> changes) =>
        string.Join('\n', changes.Select(change => $"{change.Reason} {change.SameSizeStamp}"));
}
