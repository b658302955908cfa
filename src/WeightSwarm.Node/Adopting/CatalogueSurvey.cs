using System.Collections.Immutable;
using WeightSwarm.Core;
using WeightSwarm.Core.Models;
using WeightSwarm.Core.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Custody;
using WeightSwarm.Node.Finding;
using WeightSwarm.Node.Gossip;
using WeightSwarm.Node.Models;
using WeightSwarm.Node.Runtime;
using WeightSwarm.Node.Store;

namespace WeightSwarm.Node.Adopting;

/// <summary>Finds models of this machine in the catalogue, without reading their weights.</summary>
internal sealed class CatalogueSurvey(
    SwarmInbox inbox, NodeStore store, StateFolder state, ModelContents contents, FileFinder finder, Clock clock)
{
    // Each may have to be asked of other nodes, who may not answer.
    private const int MaxCompared = 8;
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(15);

    /// <param name="Entry">A catalogued model.</param>
    /// <param name="Health">Null where other nodes watch over it.</param>
    /// <param name="Held">How many of its slices this node has.</param>
    private sealed record Listed(Entry Entry, ModelHealth? Health, int Held);

    /// <param name="Entry">The catalogued model that was found; null for none.</param>
    /// <param name="Part">What is here, where that is only a part of it.</param>
    private sealed record Match(Entry? Entry, Coverage? Part = null);

    /// <summary>How the network stands with each model.</summary>
    /// <exception cref="ControlException">This node has no network.</exception>
    public async Task<ImmutableArray<ModelStanding>> RunAsync(
        IReadOnlyCollection<FoundModel> models, CancellationToken cancellation)
    {
        var catalogue = await ListAsync(cancellation);
        var byHash = await ByHashAsync(models, catalogue, cancellation);
        using var late = new CancellationTokenSource(_patience, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        var standings = ImmutableArray.CreateBuilder<ModelStanding>(models.Count);
        foreach (var model in models)
        {
            var match = await FindAsync(model, catalogue, byHash, either.Token, cancellation);
            standings.Add(Of(model, catalogue.Find(listed => listed.Entry == match.Entry), match.Part));
        }
        return standings.MoveToImmutable();
    }

    /// <summary>Whether this node has all of a catalogued model.</summary>
    public Task<bool> IsHeldAsync(Entry entry, CancellationToken cancellation) =>
        inbox.AskNetworkAsync(core => HeldOf(core, entry.ModelId) == entry.Slices, cancellation);

    /// <summary>The catalogued model of which the most is here; null where there is none.</summary>
    public async Task<Coverage?> CoverAsync(FoundModel model, CancellationToken cancellation)
    {
        var catalogue = await ListAsync(cancellation);
        return await CoverAsync(model, catalogue, await ByHashAsync([model], catalogue, cancellation), cancellation);
    }

    private Task<List<Listed>> ListAsync(CancellationToken cancellation) => inbox.AskNetworkAsync(core =>
    {
        if (core.View is not { } view) return [];
        var healths = HealthReport.Of(view, clock.Now).Models.ToDictionary(health => health.Entry.ModelId);
        return view.Models.Select(model => model.Entry).Where(entry => entry.Active).Select(entry => new Listed(
            entry, healths.GetValueOrDefault(entry.ModelId), HeldOf(core, entry.ModelId))).ToList();
    }, cancellation);

    private static int HeldOf(SwarmCore core, Hash256 model) => core.Held.GetValueOrDefault(model)?.Count ?? 0;

    private async Task<Match> FindAsync(
        FoundModel model, List<Listed> catalogue, ILookup<string, Entry> byHash, CancellationToken patience,
        CancellationToken cancellation)
    {
        if (SameCommit(model, catalogue) is { } same) return new Match(same.Entry);
        try
        {
            var cover = await CoverAsync(model, catalogue, byHash, patience);
            return new Match(cover?.Entry, cover is { IsWhole: false } ? cover : null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new Match(catalogue.Find(listed => IsAsLarge(listed.Entry, model))?.Entry);
        }
    }

    private async Task<Coverage?> CoverAsync(
        FoundModel model, List<Listed> catalogue, ILookup<string, Entry> byHash, CancellationToken cancellation)
    {
        var candidates = LargestHashed(model).SelectMany(file => byHash[file.Sha256])
            .Concat(catalogue.Select(listed => listed.Entry)
                .Where(entry => IsNamed(entry, model) || IsAsLarge(entry, model))
                .OrderByDescending(entry => IsAsLarge(entry, model)).ThenBy(entry => entry.ModelId))
            .Distinct().Take(MaxCompared).ToList();
        Coverage? best = null;
        foreach (var entry in candidates)
        {
            var holders = await inbox.AskAsync(core => SourcePeers.Holders(core, entry.ModelId), cancellation);
            var (content, _) = await contents.GetAsync(entry, holders, cancellation);
            if (content is null) continue;
            var cover = Coverage.Of(content, model);
            if (!cover.IsOf(model)) continue;
            if (best is null || (cover.IsWhole, cover.Bytes).CompareTo((best.IsWhole, best.Bytes)) > 0) best = cover;
        }
        return best;
    }

    /// <summary>The entries that have the largest file of one of these models, by its SHA-256.</summary>
    private async Task<ILookup<string, Entry>> ByHashAsync(
        IEnumerable<FoundModel> models, List<Listed> catalogue, CancellationToken cancellation)
    {
        var files = models.Where(model => SameCommit(model, catalogue) is null).SelectMany(LargestHashed).ToList();
        var hashes = files.Select(file => file.Sha256).ToHashSet(StringComparer.Ordinal);
        // There may be no time to ask for all lists of files: first those of models that are little more than the file.
        var entries = catalogue.Select(listed => listed.Entry)
            .Where(entry => files.Exists(file => file.Bytes <= entry.Bytes))
            .OrderBy(entry => entry.Bytes - files.Where(file => file.Bytes <= entry.Bytes).Max(file => file.Bytes));
        var found = await finder.FindAllAsync(
            [.. entries], file => hashes.Contains(file.Sha256.ToString()), cancellation);
        return found.Models.OrderBy(model => model.Entry.ModelId)
            .SelectMany(model => model.Files.Select(file => (file.Sha256, model.Entry)))
            .ToLookup(file => file.Sha256.ToString(), file => file.Entry);
    }

    private static IEnumerable<FoundFile> LargestHashed(FoundModel model) =>
        model.Files.Where(file => file.Sha256.Length > 0).OrderByDescending(file => file.Bytes).Take(1);

    /// <summary>The same commit with as many bytes needs no look at its list of files.</summary>
    private static Listed? SameCommit(FoundModel model, List<Listed> catalogue) => catalogue.Find(listed =>
        listed.Entry.Revision == model.Revision && IsNamed(listed.Entry, model) && IsAsLarge(listed.Entry, model));

    private ModelStanding Of(FoundModel model, Listed? listed, Coverage? part)
    {
        if (listed is null)
            return new ModelStanding(IsServed(model) ? Standing.Proposed : Standing.Missing, null, 0, 0, false, false);
        var (copies, target) = (listed.Health?.Counted ?? 0, listed.Health?.Target ?? 0);
        var isShared = listed.Held == listed.Entry.Slices || part is not null && IsServed(model);
        var standing = isShared ? Standing.Shared : listed.Health is null ? Standing.Unknown
            : copies == 0 ? Standing.Missing : copies < target ? Standing.Few : Standing.Safe;
        return new ModelStanding(
            standing, listed.Entry, copies, target, part is not null, part is not null && part.Slices().IsEmpty);
    }

    private bool IsServed(FoundModel model) => model.Files.MaxBy(file => file.Bytes) is { } largest &&
        store.Models.List().Any(local => local.InPlace && PlacedFiles.Serves(state, local, largest.Place));

    private static bool IsNamed(Entry entry, FoundModel model) =>
        entry.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase);

    private static bool IsAsLarge(Entry entry, FoundModel model) =>
        entry.Bytes == model.Bytes && entry.Files == model.Files.Length;
}
