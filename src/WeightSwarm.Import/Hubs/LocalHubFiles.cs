using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Import.Hubs;

/// <summary>
/// Finds the files of a repository that this node has already, so that a hub sends each only once. They are in its
/// stored revisions, or among the small files that were recently read to inspect a commit. Files of other repositories
/// are never used, because a hub could then have this node publish any file whose hash it knows. Thread-safe.
/// </summary>
public sealed class LocalHubFiles(
    SwarmHandle swarm, IReadOnlyReplicaTable table, ContentAddressedStore store, OwnDisks disks)
{
    private const int MaxRecentBytes = 16 << 20, MaxRecentFiles = 4096, MaxRevisions = 8;

    private readonly OrderedDictionary<(string Repository, HubFile File), byte[]> _recent = [];
    private long _recentBytes;

    /// <summary>Lists what this node has of a repository now.</summary>
    internal async Task<LocalRepositoryFiles> OpenAsync(string repository, CancellationToken cancellation)
    {
        var models = (await swarm.GetViewAsync(cancellation))?.Models ?? [];
        var name = DatasetName.ToCatalogueName(repository);
        var entries = models
            .Where(model => model.Entry.Model == name || model.Entry.Attachments.Any(commit => commit.Model == name))
            .OrderByDescending(model => model.AddedMs).Take(MaxRevisions).Select(model => model.Entry);
        return new LocalRepositoryFiles(entries, table, store, disks, file => FindRecent(repository, file));
    }

    internal byte[]? FindRecent(string repository, HubFile file)
    {
        lock (_recent) return _recent.GetValueOrDefault((repository, file with { Path = "" }));
    }

    /// <summary>Keeps a file in memory, if it is small and has the listed hash.</summary>
    internal void Remember(string repository, HubFile file, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxRecentBytes || !LocalRepositoryFiles.IsContentOf(file, bytes)) return;
        lock (_recent)
        {
            if (_recent.TryAdd((repository, file with { Path = "" }), bytes.ToArray())) _recentBytes += bytes.Length;
            while (_recentBytes > MaxRecentBytes || _recent.Count > MaxRecentFiles)
            {
                _recentBytes -= _recent.GetAt(0).Value.Length;
                _recent.RemoveAt(0);
            }
        }
    }
}
