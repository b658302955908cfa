using System.Collections.Concurrent;
using System.Collections.Immutable;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// What custody acted on when it last compared an owner's files with their stamps. It compares when the watch tells it
/// to, but also when the engine complains of a file: the watch asks here, for by its own memory it would miss files
/// that went and came back between two of its looks.
/// </summary>
internal sealed class InPlaceFindings
{
    private readonly ConcurrentDictionary<LocalModelKey, string> _found = [];

    /// <summary>Keeps what was found changed in a folder.</summary>
    public void Set(LocalModelKey key, ImmutableArray<FileChange> changes) => _found[key] = Text(changes);

    /// <summary>Whether this is what custody acted on last; false for a folder that it has not looked at.</summary>
    public bool Are(LocalModelKey key, ImmutableArray<FileChange> changes) =>
        _found.TryGetValue(key, out var found) && found == Text(changes);

    private static string Text(ImmutableArray<FileChange> changes) =>
        string.Join('\n', changes.Select(change => change.Reason));
}
