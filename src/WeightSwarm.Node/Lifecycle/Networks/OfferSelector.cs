using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using OfferSelection = WeightSwarm.V1.OfferSelection;

namespace WeightSwarm.Node.Lifecycle.Networks;

/// <summary>
/// A local model that the user may offer to a network's catalogue. <c>Slices</c> counts its verified slices on this
/// node. A model with a <c>Restriction</c> is offered only if the user names it on the command line. <c>IsUnshared</c>
/// means that the user ran <c>unshare</c> on it.
/// </summary>
public sealed record OfferCandidate(CatalogueEntry Entry, int Slices, OfferRestriction Restriction, bool IsUnshared)
{
    /// <summary>The commit that a reply shows for the model.</summary>
    public ModelCommit Commit { get; init; } = Entry.FirstCommit;
}

/// <summary>Selects the local models that the user asked to offer to a network's catalogue.</summary>
public static class OfferSelector
{
    /// <summary>Lists all local models, ordered by name.</summary>
    public static IReadOnlyList<OfferCandidate> Load(NodeStore store, IReadOnlyReplicaTable table)
    {
        var (restrictions, unshared) = (store.Offers.GetRestrictions(), store.Unshared.List());
        return [.. store.Entries.List().OrderBy(entry => entry.Model, StringComparer.Ordinal).Select(entry =>
            new OfferCandidate(
                entry, table.Find(entry.ModelId)?.Held.Count ?? 0,
                restrictions.GetValueOrDefault(entry.ModelId), unshared.Contains(entry.ModelId)))];
    }

    /// <summary>
    /// Marks the local models that the next network must not be offered by default, when this node leaves its current
    /// one: those that the current network has withdrawn, and those that come from it if it is private.
    /// </summary>
    internal static IReadOnlyList<OfferCandidate> ApplyDeparture(
        IReadOnlyList<OfferCandidate> models, SwarmCore? core)
    {
        if (core?.View is not { } view) return models;
        var inherited = view.Policy.IsPrivate ? OfferRestriction.Private
            : OfferRestriction.None;
        return [.. models.Select(model => model with
        {
            Restriction = core.FindWithdrawal(model.Entry.ModelId) is not null
                ? OfferRestriction.Withdrawn
                : IsCatalogued(model.Entry) || model.Restriction == OfferRestriction.None
                    ? inherited
                : model.Restriction,
        })];

        // A commit that only an earlier private network listed keeps its model restricted.
        bool IsCatalogued(CatalogueEntry local) =>
            view.Find(local.ModelId) is { } found && local.ListUncatalogued(found.Entry).IsEmpty;
    }

    /// <summary>
    /// Returns the catalogue entries of the models that the user named. A named model may be submitted even if it is
    /// private or withdrawn.
    /// </summary>
    /// <exception cref="CommandException">A name is unknown or ambiguous, or its model cannot be offered.</exception>
    public static async Task<IReadOnlyList<CatalogueEntry>> SelectNamedAsync(
        IReadOnlyList<OfferCandidate> models, OfferSelection selection, ModelContentProvider contents,
        CancellationToken cancellation)
    {
        var scope = new NameScope(models.Select(model => model.Entry).ListCommits());
        var names = await Task.WhenAll(selection.Models.Select(one => contents.MatchAsync(one, scope, cancellation)));
        return [.. names.Select(name => Find(models, name).Entry).Distinct()];
    }

    /// <summary>
    /// Returns the entries to submit for "all local models". Withdrawn and unshared models are always skipped. Models
    /// from a private network are skipped unless the user included them.
    /// </summary>
    public static IEnumerable<CatalogueEntry> SelectAll(
        IReadOnlyList<OfferCandidate> models, OfferSelection selection) => models
        .Where(model => selection.All && model is { Slices: > 0, IsUnshared: false }
            && (model.Restriction == OfferRestriction.None
                || (model.Restriction == OfferRestriction.Private && selection.IncludePrivate)))
        .Select(model => model.Entry);

    private static OfferCandidate Find(IReadOnlyList<OfferCandidate> models, ResolvedName name)
    {
        var entries = models.Select(model => model.Entry).ToList();
        if (name.Revision is null)
            throw new CommandException(
                ErrorCode.NoSuchModel,
                $"this node holds no model '{name.Text}'; " +
                $"{NameSuggestions.FormatQuestion(ModelNameHints.Suggest(name.Text, entries))}"
                    + "`weightswarm ls` lists its models");
        var found = name.RequireOnlyEntry();
        return models.First(model => model.Entry.ModelId == found.ModelId) switch
        {
            { IsUnshared: true } => throw new CommandException(
                ErrorCode.Unshared,
                $"{found.Model} was unshared, so a rule now declines it; find the rule's number with "
                    + "`weightswarm declined`, and remove the rule with `weightswarm accept N`"),
            { Slices: 0 } => throw new CommandException(
                ErrorCode.NotHere,
                $"this node has no verified part of {found.Model}; try again once `weightswarm ls` shows one"),
            var model => model,
        };
    }
}
