namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// When a catalogue entry was added and last changed, in Unix milliseconds. Signing the entry again does not alter
/// these dates.
/// </summary>
/// <param name="AddedMs">When the model was first catalogued.</param>
/// <param name="AddedSeq">A sequence number. Entries count against their signer's storage budget in this order.</param>
/// <param name="ChangedMs">When the entry's current content was first signed.</param>
public readonly record struct CatalogueEntryDates(long AddedMs, ulong AddedSeq, long ChangedMs);
