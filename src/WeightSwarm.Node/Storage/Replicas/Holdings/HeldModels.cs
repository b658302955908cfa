using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Exposes the on-disk replicas to the scrubber, and passes its findings to the replica loop.</summary>
internal sealed class HeldModels(CustodyTable table, FetchQueue queue) : IHeldModels
{
    /// <inheritdoc/>
    public IReadOnlyList<HeldModel> Held() => [.. table.Models.Values.Select(custody => custody.OnDisk())];

    /// <inheritdoc/>
    public Task FoundAsync(SliceFinding finding) => queue.FoundAsync(finding);
}
