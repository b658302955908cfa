using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Import.Adopt;

/// <summary>Shares files through a folder of symbolic links, which gives each the path it has in its model.</summary>
public sealed class LinkFolderSharer(NodeStore store, StateFolder state)
{
    /// <summary>
    /// Passes the link folder to <paramref name="share"/>, and removes it unless it is then served. For
    /// <paramref name="model"/>, see <see cref="ModelSymlinkFolders.Create"/>.
    /// </summary>
    internal async Task<T> RunAsync<T>(
        ImmutableSortedDictionary<string, string> files, Func<string, Task<T>> share, Hash256? model = null)
    {
        var folder = ModelSymlinkFolders.Create(state, files, model);
        try
        {
            return await share(folder);
        }
        finally
        {
            if (!store.Models.List().Any(local => local.Key.Folder == folder))
                ModelSymlinkFolders.Remove(state, folder);
        }
    }
}
