using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Lists local replicas for the scrubber (disk checker) and forwards its findings.</summary>
internal sealed class ScrubberReplicaAdapter(ReplicaTable table, ReplicaWorkQueue queue) : IStoredModelSource
{
    /// <summary>Lists the models with the rarest suspect slices first.</summary>
    public IReadOnlyList<StoredModel> List() =>
    [
        .. table.ListFolders().OrderBy(each => GetRarity(each.Replica))
            .Select(each => each.Replica.GetSnapshot(each.Folder)),
    ];

    public Task ReportFindingAsync(SliceVerificationResult finding) => queue.ReportFindingAsync(finding);

    private static int GetRarity(LocalReplica replica) => replica.Suspect is { IsEmpty: false } suspect
        ? suspect.Slices.Min(slice => replica.Slices[slice].OtherCopies) : int.MaxValue;
}
