namespace WeightSwarm.Core.Content.Models;

/// <summary>A catalogue entry that withdraws a model, and whether the network's founder withdrew it.</summary>
public sealed record ModelWithdrawal(CatalogueEntry Entry, bool ByFounder);
