using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Content.Models;

/// <summary>A catalogue entry that withdraws a model, and whether the network's founder withdrew it.</summary>
public sealed record ModelWithdrawal(CatalogueEntry Entry, bool ByFounder)
{
    /// <summary>The key that signed the withdrawal.</summary>
    public NodeId Author { get; init; }

    /// <summary>When the model was withdrawn, in Unix milliseconds by the author's clock.</summary>
    public long WithdrawnMs { get; init; }
}
