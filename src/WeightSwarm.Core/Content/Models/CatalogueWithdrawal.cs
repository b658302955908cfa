namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A catalogue entry that withdraws a model, and whether the network's founder issued the withdrawal.
/// </summary>
/// <param name="Entry">The withdrawn entry.</param>
/// <param name="ByFounder">False if only curators withdrew it.</param>
public sealed record CatalogueWithdrawal(Entry Entry, bool ByFounder);
