using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>Matches the models on this machine against the catalogue without reading their weights.</summary>
internal sealed class CatalogueSurvey(
    SwarmInbox inbox, NodeStore store, StateFolder state, ModelContents contents, FileFinder finder, Clock clock)
{
    // Each comparison may have to fetch a manifest from other nodes, which may not respond.
    private const int MaxCompared = 8;
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(15);

    /// <param name="Entry">A catalogued model.</param>
    /// <param name="Health">Null if only other nodes track the model's health.</param>
    /// <param name="Held">Number of its slices that this node holds.</param>
    private sealed record Listed(Entry Entry, ModelHealth? Health, int Held);

    /// <param name="Entry">The matching catalogued model, or null.</param>
    /// <param name="Part">The local coverage, if it is only partial.</param>
    private sealed record Match(Entry? Entry, Coverage? Part = null);

    /// <summary>Returns the status of each model in the network.</summary>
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

    /// <summary>Whether this node holds every slice of a catalogued model.</summary>
    public Task<bool> IsHeldAsync(Entry entry, CancellationToken cancellation) =>
        inbox.AskNetworkAsync(core => HeldOf(core, entry.ModelId) == entry.Slices, cancellation);

    /// <summary>Whether the model's name and revision are catalogued with files that are known to differ.</summary>
    public async Task<bool> HasOtherAsync(FoundModel model, CancellationToken cancellation)
    {
        foreach (var listed in await ListAsync(cancellation))
            if (IsSameRevision(listed.Entry, model)
                && (await CompareAsync(listed.Entry, model, cancellation))?.IsOf(model) == false)
                return true;
        return false;
    }

    /// <summary>Finds the catalogued model that the local files cover best, or null.</summary>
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
        var same = SameCommit(model, catalogue)?.Entry;
        if (same is { Extent: Extent.Commit } && model.IsWholeCommit) return new Match(same);
        try
        {
            // Without a manifest no holder is reachable, and this may be the last copy.
            if (same is not null && (await CompareAsync(same, model, patience))?.IsOf(model) != false)
                return new Match(same);
            var cover = await CoverAsync(model, catalogue, byHash, patience);
            return new Match(cover?.Entry, cover is { IsWhole: false } ? cover : null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new Match(same);
        }
    }

    private async Task<Coverage?> CoverAsync(
        FoundModel model, List<Listed> catalogue, ILookup<string, Entry> byHash, CancellationToken cancellation)
    {
        // Many revisions can have the same weights, so the likeliest come first.
        var candidates = LargestHashed(model).SelectMany(file => byHash[file.Sha256])
            .Concat(catalogue.Select(listed => listed.Entry)
                .Where(entry => IsNamed(entry, model) || IsAsLarge(entry, model))
                .OrderByDescending(entry => IsAsLarge(entry, model)).ThenBy(entry => entry.ModelId))
            .Distinct().OrderByDescending(entry => (IsSameRevision(entry, model), IsAsLarge(entry, model)))
            .Take(MaxCompared).ToList();
        Coverage? best = null;
        foreach (var entry in candidates)
        {
            if (await CompareAsync(entry, model, cancellation) is not { } cover || !cover.IsOf(model)) continue;
            if (best is null || (cover.IsWhole, cover.Bytes).CompareTo((best.IsWhole, best.Bytes)) > 0) best = cover;
        }
        return best;
    }

    /// <summary>Null if the entry's manifest cannot be fetched.</summary>
    private async Task<Coverage?> CompareAsync(Entry entry, FoundModel model, CancellationToken cancellation)
    {
        var holders = await inbox.AskAsync(core => SourcePeers.Holders(core, entry.ModelId), cancellation);
        var (content, _) = await contents.GetAsync(entry, holders, cancellation);
        return content is null ? null : Coverage.Of(content, model);
    }

    /// <summary>Finds the entries that contain the largest file of one of the models, keyed by its SHA-256.</summary>
    private async Task<ILookup<string, Entry>> ByHashAsync(
        IEnumerable<FoundModel> models, List<Listed> catalogue, CancellationToken cancellation)
    {
        var files = models.Where(model => SameCommit(model, catalogue) is null).SelectMany(LargestHashed).ToList();
        var hashes = files.Select(file => file.Sha256).ToHashSet(StringComparer.Ordinal);
        // There may not be time to fetch every manifest, so start with entries barely larger than the file.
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
        model.Files.OrderByDescending(file => file.Bytes).Take(1).Where(file => file.Sha256.Length > 0);

    private static Listed? SameCommit(FoundModel model, List<Listed> catalogue) =>
        catalogue.Find(listed => IsSameRevision(listed.Entry, model) && IsAsLarge(listed.Entry, model));

    private static bool IsSameRevision(Entry entry, FoundModel model) =>
        entry.Revision == model.Revision && IsNamed(entry, model);

    private ModelStanding Of(FoundModel model, Listed? listed, Coverage? part)
    {
        if (listed is null)
            return new ModelStanding(
                AreServed(model.Files) ? Standing.Proposed : Standing.Missing, null, 0, 0, false, false);
        var (copies, target) = (listed.Health?.Counted ?? 0, listed.Health?.Target ?? 0);
        var isShared = listed.Held == listed.Entry.Slices
            || part is not null && AreServed([model.Files.MaxBy(file => file.Bytes)!]);
        var standing = isShared ? Standing.Shared : listed.Health is null ? Standing.Unknown
            : copies == 0 ? Standing.Missing : copies < target ? Standing.Few : Standing.Safe;
        return new ModelStanding(
            standing, listed.Entry, copies, target, part is not null, part is not null && part.Slices().IsEmpty);
    }

    private bool AreServed(ImmutableArray<FoundFile> files) => !files.IsEmpty && store.Models.List().Any(local =>
        local.InPlace && local.Files.Length >= files.Length
        && PlacedFiles.ListPlaces(state, local).IsSupersetOf(files.Select(file => file.Place)));

    private static bool IsNamed(Entry entry, FoundModel model) =>
        entry.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase);

    private static bool IsAsLarge(Entry entry, FoundModel model) =>
        entry.Bytes == model.Bytes && entry.Files == model.Files.Length;
}
