using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using HubEnvironment = WeightSwarm.V1.HubEnvironment;

namespace WeightSwarm.Import.Adopt;

/// <summary>What is known about whether a local model is public.</summary>
/// <param name="PrivateReason">Why it may be private, as a phrase to follow its name; may be empty.</param>
public sealed record ModelVisibility(string PrivateReason = "")
{
    /// <summary>The reason to give for a model about which nothing is known.</summary>
    public const string Unchecked = "was not looked up on Hugging Face, and may be private";

    /// <summary>Whether there is evidence that the files are public, so that the user need not name them.</summary>
    public bool IsPublic { get; init; }

    /// <summary>The SPDX identifier that Hugging Face gives for the model's commit; may be empty.</summary>
    public string Licence { get; init; } = "";

    /// <summary>Whether Hugging Face has a repository of that name, with the model's commit if that is known.</summary>
    public bool Exists { get; init; }
}

/// <summary>A local model to check. One that the user has named is looked up only for its name or licence.</summary>
public sealed record VisibilityQuery(
    DiscoveredModel Model, bool IsNamed = false, bool IsCatalogued = false, bool NeedsLicence = false);

/// <summary>
/// Decides whether a local model that the user has not named may be published. That needs evidence: the catalogue has
/// its hashes, or its server lists its files as public and ungated in response to an anonymous request.
/// </summary>
/// <remarks>A null <see cref="HubEnvironment"/> means that no server may be asked.</remarks>
public sealed class ModelVisibilityChecker(
    NodeStore store, SwarmHandle swarm, ModelContentProvider contents, PublicModelLookup lookup, Clock clock)
    : IPublicModelGuard
{
    private const int MaxParallel = 8, MaxCompared = 16;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(20);

    /// <summary>Predicts the decision without reading any file. A size stands in for an unknown hash.</summary>
    public Task<ModelVisibility[]> PredictAsync(
        IReadOnlyList<VisibilityQuery> queries, HubEnvironment? hub, CancellationToken cancellation) =>
        CheckAsync(queries, hub, isHashed: false, cancellation);

    async Task<IEnumerable<CommandException?>> IPublicModelGuard.PredictErrorsAsync(
        IReadOnlyList<AddModelPlan?> plans, HubEnvironment? hub, CancellationToken cancellation)
    {
        var unnamed = plans.OfType<AddModelPlan>()
            .Where(plan => plan is { IsUnnamed: true, Match: null, Source: null }).ToList();
        var queries = unnamed.ConvertAll(plan => new VisibilityQuery(
            Describe(plan, plan.Scan.Files.Select(file => new DiscoveredModelFile(file.Path, "", file.Bytes, "")))));
        var found = unnamed.Zip(await PredictAsync(queries, hub, cancellation)).ToDictionary(one => one.First.Path);
        return plans.Select(plan => found.TryGetValue(plan?.Path ?? "", out var one) && !one.Second.IsPublic
            ? CreateError(one.First, one.Second) : null);
    }

    async Task IPublicModelGuard.RequirePublicAsync(
        PendingModelAdd add, HashedModel hashed, CancellationToken cancellation)
    {
        if (!add.Plan.IsUnnamed || await AreCataloguedAsync(add, hashed.Manifest, cancellation)) return;
        var files = hashed.Files.Zip(
            hashed.Manifest.Files,
            (file, listed) => new DiscoveredModelFile(file.Path, file.FullPath, file.Bytes, $"{listed.Sha256}"));
        var model = Describe(add.Plan, files) with
        {
            OllamaName = add.Provenance.RegistryName,
            PrivateReason = add.Request.PrivateReason,
        };
        var found = (await CheckAsync([new(model)], add.Request.Hub, isHashed: true, cancellation))[0];
        if (!found.IsPublic) throw CreateError(add.Plan, found);
    }

    /// <summary>Says why a model is not shared, and gives the command that names it.</summary>
    public static string FormatNotice(string title, string reason, string command) =>
        $"{title} {reason}, so it is shared only if you name it: `weightswarm {command}`";

    private static CommandException CreateError(AddModelPlan plan, ModelVisibility found) => new(
        ErrorCode.Private,
        FormatNotice(
            $"{plan.Name}", found.PrivateReason.Length > 0 ? found.PrivateReason : ModelVisibility.Unchecked,
            $"add {ShellQuoting.Quote(plan.Path)}"));

    private static DiscoveredModel Describe(AddModelPlan plan, IEnumerable<DiscoveredModelFile> files) => new()
    {
        Store = new("", plan.Path),
        Name = $"{plan.Name}",
        Revision = plan.Revision,
        Path = plan.Path,
        Files = [.. files],
    };

    /// <summary>Whether the model's catalogued commits have all of these files between them.</summary>
    private async Task<bool> AreCataloguedAsync(PendingModelAdd add, Manifest manifest, CancellationToken cancellation)
    {
        var unknown = manifest.Files.Select(file => file.Sha256).ToHashSet();
        var id = GitCommitProofVerifier.GetCommitId(add.Plan.Revision);
        var commits = (await swarm.ListEntriesAsync(cancellation)).ListCommitsOf($"{add.Name}");
        foreach (var commit in commits.OrderByDescending(one => one.Id == id).Take(MaxCompared))
            if (unknown.Count > 0 && (await contents.GetAsync(commit, cancellation)).Content is { } content)
                unknown.ExceptWith(content.CommitManifest.Files.Select(file => file.Sha256));
        return unknown.Count == 0;
    }

    private async Task<ModelVisibility[]> CheckAsync(
        IReadOnlyList<VisibilityQuery> queries, HubEnvironment? hub, bool isHashed, CancellationToken cancellation)
    {
        var restrictions = store.Offers.GetRestrictions();
        // A withdrawal replaces the record that a model was private.
        var restricted = store.Entries.List().Where(entry => restrictions.ContainsKey(entry.ModelId)).ToList();
        var results = new ModelVisibility[queries.Count];
        // On a machine that is offline, the other models do not wait for timeouts of their own.
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await Parallel.ForAsync(
            0, queries.Count,
            new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation },
            async (i, _) => results[i] = await DecideAsync(queries[i]));
        return results;

        async Task<ModelVisibility> DecideAsync(VisibilityQuery query)
        {
            var model = query.Model;
            if (query.IsCatalogued)
                return model.PrivateReason.Length == 0 || model.Files.All(file => file.Sha256.Length > 0)
                    ? new() { IsPublic = true } : new(model.PrivateReason);
            if (restricted.Find(entry => Resembles(entry, model)) is { } known)
                return new(restrictions[known.ModelId] == OfferRestriction.Private
                    ? "comes from a private network" : "was withdrawn from a network");
            var hasCommit = GitCommitProofVerifier.GetCommitId(model.Revision) is not null;
            var isWanted = query.IsNamed ? model.IsNameGuessed || (query.NeedsLicence && hasCommit)
                : model.PrivateReason.Length == 0;
            if (!isWanted || hub is null || model.Name.Length == 0) return new(model.PrivateReason);
            var found = await LookUpAsync(query, hub, isHashed, silence, cancellation);
            return model.PrivateReason.Length > 0 ? found with { PrivateReason = model.PrivateReason } : found;
        }
    }

    private async Task<ModelVisibility> LookUpAsync(
        VisibilityQuery query, HubEnvironment hub, bool isHashed, CancellationTokenSource silence,
        CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(_timeout, clock.Time);
        using var onTimeout = timeout.Token.Register(silence.Cancel);
        try
        {
            return await lookup.RunAsync(query, hub, isHashed, silence.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new("could not be looked up (the server is not responding)");
        }
    }

    private static bool Resembles(CatalogueEntry entry, DiscoveredModel model) =>
        entry.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase)
            || (entry.Bytes == model.Bytes && entry.Files == model.Files.Length);
}
