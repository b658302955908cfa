using WeightSwarm.Import.Add;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Import.Adopt;

/// <summary>Shares files through a folder of symbolic links, which gives each the path it has in its model.</summary>
public sealed class LinkFolderSharer(NodeStore store, StateFolder state)
{
    /// <summary>Passes the link folder to <paramref name="share"/>, and removes it unless it is then served.</summary>
    internal async Task<AddModelResult> RunAsync(
        ImmutableSortedDictionary<string, string> files, Func<string, Task<AddModelResult>> share)
    {
        var folder = ModelSymlinkFolders.Create(state, files);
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
