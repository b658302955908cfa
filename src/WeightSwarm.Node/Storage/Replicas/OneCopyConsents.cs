using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Stores the models that the owner agrees to leave with one copy. A consent ends with the handover that it was given
/// for, so a later one asks again. Thread-safe.
/// </summary>
public sealed class OneCopyConsents(NodeStore store)
{
    private const ModelFolderStateKey Flag = ModelFolderStateKey.OneCopy;

    /// <summary>Lists the models that have the consent.</summary>
    public ImmutableSortedSet<Hash256> List() => [.. store.Models.Flags.List(Flag).Select(key => key.Model)];

    internal void Add(IEnumerable<Hash256> models)
    {
        foreach (var local in models.SelectMany(store.Models.ListFolders).Where(local => !local.InPlace))
            store.Models.Flags.Set(local.Key, Flag);
    }

    /// <summary>Ends the consents whose handover has finished or was cancelled, and returns the others.</summary>
    internal ImmutableSortedSet<Hash256> Update(ImmutableArray<DonationStatus> donations, bool isDraining)
    {
        var isRunning = store.Models.Flags.List(Flag).ToLookup(key => isDraining
            || store.Unshared.List().Contains(key.Model)
            || donations.Any(status => IsGivingBack(status) && Paths.IsWithin(key.Folder, status.Donation.Path)));
        foreach (var key in isRunning[false]) store.Models.Flags.Clear(key, Flag);
        return [.. isRunning[true].Select(key => key.Model)];
    }

    private static bool IsGivingBack(DonationStatus status) =>
        status.Donation.Returning || status.UsedBytes > status.Donation.QuotaBytes;
}
