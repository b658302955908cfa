using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>Reports the <c>add</c> options that had no effect because the model is already catalogued.</summary>
public static class IgnoredOptionMessages
{
    /// <summary>
    /// Returns a note for each option that differs from the catalogue entry; 0 or empty means not given.
    /// <paramref name="origin"/> is a normalised download URL, <paramref name="licence"/> an SPDX identifier, and
    /// <paramref name="networkCopies"/> the network's default number of replicas.
    /// </summary>
    public static IReadOnlyList<string> Format(
        ModelCommit existing, int networkCopies, int requestedCopies, string origin, string licence = "")
    {
        List<string> notes = [];
        var copies = existing.Entry.Copies > 0 ? existing.Entry.Copies : networkCopies;
        if (requestedCopies > 0 && requestedCopies != copies)
            notes.Add(
                $"the target is still {copies} copies, not {requestedCopies}: 'add' does not change an existing " +
                "entry. The founder or the entry's curator can run `weightswarm network set --model " +
                $"{ShellQuoting.Quote(existing.ShortName)} --copies {requestedCopies}`");
        if (origin.Length > 0 && origin != existing.Entry.Origin)
            notes.Add(
                $"the origin URL {origin} was not recorded: the model is already catalogued " +
                (existing.Entry.Origin.Length > 0 ? $"with the origin {existing.Entry.Origin}" : "without an origin"));
        if (licence.Length > 0 && !ModelLicence.AreSame(licence, existing.Entry.Licence))
            notes.Add($"warning: the model is catalogued with the licence {existing.Entry.Licence}, not {licence}");
        return notes;
    }
}
