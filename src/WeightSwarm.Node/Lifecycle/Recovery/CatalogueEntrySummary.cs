using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>The fields of an <see cref="Entry"/> that the command line prints. All are untrusted.</summary>
public sealed record CatalogueEntrySummary(
    string Model, string Revision, string Licence, string Source, string Origin, long Bytes)
{
    internal static CatalogueEntrySummary FromEntry(Entry entry) =>
        new(entry.Model, entry.Revision, entry.Licence, entry.Source, entry.Origin, entry.Bytes);
}
