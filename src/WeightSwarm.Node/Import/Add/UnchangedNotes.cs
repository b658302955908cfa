using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Import.Add;

/// <summary>What an order asked for that an entry which is catalogued already does not get from it.</summary>
internal static class UnchangedNotes
{
    /// <summary>One note for each wish that the entry does not fulfil.</summary>
    /// <param name="existing">The entry.</param>
    /// <param name="networkCopies">Wanted copies where an entry says nothing.</param>
    /// <param name="orderedCopies">Of the order; 0 for none.</param>
    /// <param name="origin">Of the order, parsed; empty for none.</param>
    /// <param name="licence">Of the order, as SPDX writes it; empty for none.</param>
    public static IReadOnlyList<string> Of(
        Entry existing, int networkCopies, int orderedCopies, string origin, string licence = "")
    {
        List<string> notes = [];
        var copies = existing.Copies > 0 ? existing.Copies : networkCopies;
        if (orderedCopies > 0 && orderedCopies != copies)
            notes.Add(
                $"still {copies} copies are wanted, not {orderedCopies}: 'add' does not change an existing entry. " +
                "The founder or its curator can: `weightswarm network set " +
                $"--model {ShellText.Word(ModelSearch.Brief(existing))} --copies {orderedCopies}`");
        if (origin.Length > 0 && origin != existing.Origin)
            notes.Add(
                $"the origin {origin} is not recorded: the entry is catalogued already, " +
                (existing.Origin.Length > 0 ? $"with the origin {existing.Origin}" : "without an origin"));
        if (licence.Length > 0 && !AddPlan.IsSame(licence, existing.Licence))
            notes.Add($"warning: it is catalogued with the licence {existing.Licence}, not {licence}");
        return notes;
    }
}
