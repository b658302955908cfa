namespace WeightSwarm.Core.Content.Models;

/// <summary>The withdrawal that keeps a model out of the catalogue.</summary>
/// <param name="Entry">The withdrawn entry.</param>
/// <param name="ByFounder">False if only curators withdrew it.</param>
public sealed record Withdrawal(Entry Entry, bool ByFounder);
