using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Exposes the on-disk replicas to the scrubber, and passes its findings to the replica loop.</summary>
internal sealed class ScrubberReplicaSource(ReplicaTable table, FetchQueue queue) : IHeldModelSource
{
    public IReadOnlyList<HeldModel> List() => [.. table.Models.Values.Select(replica => replica.ToHeldModel())];

    public Task ReportFindingAsync(SliceVerificationResult finding) => queue.ReportFindingAsync(finding);
}
