using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Networks;

/// <summary>Selects the withdrawals that <c>network offer</c> undoes.</summary>
internal static class WithdrawalSelector
{
    /// <summary>Returns the models withdrawn in the last <paramref name="seconds"/>, newest first.</summary>
    public static List<CatalogueEntry> SelectRecent(IEnumerable<ModelWithdrawal> all, ulong seconds, Instant now) =>
    [
        .. all.Where(one => (ulong)Math.Max(0, now.UnixMs - one.WithdrawnMs) / 1000 < seconds)
            .OrderByDescending(one => one.WithdrawnMs).Select(one => one.Entry),
    ];

    /// <summary>Finds the withdrawn commit of a catalogued model that a name means; null if there is none.</summary>
    /// <exception cref="CommandException">The name matches several.</exception>
    public static ModelCommit? FindCommit(string name, IReadOnlyCollection<CatalogueEntry> catalogued)
    {
        if (!ModelReferenceResolver.Find(name, catalogued).IsEmpty) return null;
        var found = ModelReferenceResolver.FindCommits(
            name, [.. catalogued.SelectMany(entry => entry.ListWithdrawnCommits())]);
        return found.Length > 1 ? throw OfferSelector.CreateAmbiguousError(name, found) : found.FirstOrDefault();
    }

    /// <summary>
    /// Finds the one withdrawn or catalogued model that a name means. Returns null if the name is for
    /// <see cref="OfferSelector"/>: it matches a model that only this node knows, or nothing definite.
    /// </summary>
    /// <exception cref="CommandException">The name matches a withdrawn model and another.</exception>
    public static CatalogueEntry? FindNamed(
        string name, IReadOnlyDictionary<Hash256, CatalogueEntry> known, IEnumerable<OfferCandidate> local)
    {
        var unknown = local.Select(model => model.Entry).Where(entry => !known.ContainsKey(entry.ModelId));
        var found = ModelReferenceResolver.Find(name, [.. known.Values, .. unknown]);
        if (found.Any(entry => !known.ContainsKey(entry.ModelId))) return null;
        if (found is [var only]) return only;
        return found.All(entry => entry.Active) ? null
            : throw OfferSelector.CreateAmbiguousError(name, found.ListFirstCommits());
    }
}
