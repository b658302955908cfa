using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>What custody has on disk, for whoever reads it again; and the way of their findings into custody.</summary>
internal sealed class HeldModels(CustodyTable table, FetchQueue queue) : IHeldModels
{
    /// <inheritdoc/>
    public IReadOnlyList<HeldModel> Held() => [.. table.Models.Values.Select(custody => custody.OnDisk())];

    /// <inheritdoc/>
    public Task FoundAsync(SliceFinding finding) => queue.FoundAsync(finding);
}
