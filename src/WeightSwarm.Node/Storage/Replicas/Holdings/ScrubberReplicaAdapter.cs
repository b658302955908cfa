using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Lists local replicas for the scrubber (disk checker) and forwards its findings.</summary>
internal sealed class ScrubberReplicaAdapter(ReplicaTable table, ReplicaWorkQueue queue) : IStoredModelSource
{
    public IReadOnlyList<StoredModel> List() =>
        [.. table.ListFolders().Select(each => each.Replica.GetSnapshot(each.Folder))];

    public Task ReportFindingAsync(SliceVerificationResult finding) => queue.ReportFindingAsync(finding);
}
