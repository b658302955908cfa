using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Lists and removes the database's records of model folders.</summary>
internal static class ModelFolderRecords
{
    public static IReadOnlyList<LocalModelFolder> ListFolders(this NodeStore store, Guid donation) =>
        [.. store.Models.List().Where(m => m.Donation == donation)];

    /// <summary>
    /// Removes a model folder from the database, along with the model's catalogue entry if it was its last folder. No
    /// files are touched.
    /// </summary>
    public static void ForgetFolder(this NodeStore store, LocalModelKey key)
    {
        store.Models.Remove(key);
        store.Entries.Remove(key.Model);
    }
}
