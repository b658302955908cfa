using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Exposes the on-disk replicas to the scrubber, and passes its findings to the replica loop.</summary>
internal sealed class HeldModels(ReplicaTable table, FetchQueue queue) : IHeldModels
{
    /// <inheritdoc/>
    public IReadOnlyList<HeldModel> List() => [.. table.Models.Values.Select(replica => replica.ToHeldModel())];

    /// <inheritdoc/>
    public Task ReportFindingAsync(SliceFinding finding) => queue.ReportFindingAsync(finding);
}
