using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Manifests;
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

    /// <summary>
    /// Finds the one withdrawn commit, or withdrawn or catalogued model, that a name means. Returns null if the name is
    /// for <see cref="OfferSelector"/>: it matches a model that only this node knows, or nothing definite.
    /// </summary>
    /// <exception cref="CommandException">The name matches something withdrawn and something else.</exception>
    public static async Task<ModelCommit?> FindAsync(
        string text, IReadOnlyDictionary<Hash256, CatalogueEntry> known, IEnumerable<OfferCandidate> local,
        ModelContentProvider contents, CancellationToken cancellation)
    {
        Task<ResolvedName> ResolveAsync(IEnumerable<ModelCommit> commits) =>
            contents.MatchAsync(text, new([.. commits]), cancellation);

        var catalogued = known.Values.Where(entry => entry.Active).ToList();
        if ((await ResolveAsync(catalogued.ListCommits())).Matches.IsEmpty
            && await ResolveAsync(catalogued.SelectMany(EntryCommits.ListWithdrawnCommits)) is { Matches: [_, ..] all })
            return all is [var only] ? only : throw NameLookup.CreateAmbiguousError(text, all);
        var unknown = local.Select(model => model.Entry).Where(entry => !known.ContainsKey(entry.ModelId));
        var name = await ResolveAsync(known.Values.Concat(unknown).ListCommits());
        var found = name.Matches.ListEntries();
        if (found.Any(entry => !known.ContainsKey(entry.ModelId))) return null;
        return found.Length != 1 && found.All(entry => entry.Active) ? null : name.RequireOnlyEntry().FirstCommit;
    }
}
