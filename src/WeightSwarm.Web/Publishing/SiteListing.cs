using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Sites;

namespace WeightSwarm.Web.Publishing;

/// <summary>A model to publish. <c>Reference</c> is a name that <c>restore</c> resolves to this model alone.</summary>
internal sealed record ListedModel(SiteModel Site, string Reference, bool IsAtRisk, bool IsStoredHere)
{
    public CatalogueEntry Entry => Site.Entry;

    /// <summary>A phrase such as "2 paused, 1 unchecked" about the model's holders; may be empty.</summary>
    public string Conditions { get; init; } = "";

    /// <summary>Groups models by name. Each group starts with what the name leads to, and then the newest.</summary>
    public static List<ListedModel> Sort(IEnumerable<ListedModel> models) =>
    [
        .. from versions in models.GroupBy(model => model.Entry.Model, StringComparer.OrdinalIgnoreCase)
           let name = ModelReferenceResolver.Resolve(versions.Key, new(versions.Select(one => one.Entry).ListCommits()))
           let main = name.Rivals.IsEmpty ? name.Commit?.ModelId : null
           from model in versions.OrderBy(one => (one.Entry.ModelId != main, -one.Site.AddedMs))
           select model,
    ];

    /// <summary>Whether the site has the model's torrents and manifest.</summary>
    public bool HasMetadata => Site.Version1Magnet.Length > 0;

    /// <summary>The folder in which a BitTorrent client saves the model.</summary>
    public string TorrentName
    {
        // Until the torrent has been read, the name is the one that this program would have given it.
        get => field is { Length: > 0 } ? field
            : ModelName.Parse(Entry.Model, out _)?.GetTorrentName(Entry.Revision) ?? Entry.Model;
        init;
    } = "";

    /// <summary>The quantisations of the model's GGUF files, such as Q4_K_M.</summary>
    public ImmutableArray<string> Quantisations { get; init; } = [];

    /// <summary>The site's gateways, except for those that are known not to serve the model.</summary>
    public IReadOnlyList<GatewayUrl> Gateways { get; init; } = [];

    /// <summary>Other revisions and quantisations, and the models that it was made from or into.</summary>
    public IReadOnlyList<ListedModel> Relatives { get; init; } = [];

    /// <summary>The branches and tags that now point at each commit, by its exact name.</summary>
    public ILookup<string, string>? Refs { get; init; }

    /// <summary>Formats the first characters of a commit's revision, with its branches and tags.</summary>
    public string FormatRevision(ModelCommit commit, int maxLength = int.MaxValue)
    {
        var revision = commit.Revision[..Math.Min(commit.Revision.Length, maxLength)];
        return HasRefs(commit) ? $"{revision} ({string.Join(", ", Refs![commit.ExactName])})" : revision;
    }

    public bool HasRefs(ModelCommit commit) => Refs?.Contains(commit.ExactName) == true;

    public string GetPath(string name) => SiteLayout.GetPath(Entry.ModelId, name);
}

/// <summary>Selects the facts about catalogued models that outsiders may see.</summary>
internal static class SiteListing
{
    /// <summary>The health of a model whose copies this node has yet to hear of.</summary>
    public const string Unknown = "unknown";

    /// <summary>Lists the catalogue by name, vanished models first, without magnet links.</summary>
    public static List<ListedModel> Create(SwarmSnapshot snapshot, PeerReachability reach, string announcedHost)
    {
        var addresses = snapshot.Nodes.Values.SelectMany(node => node.Endpoints)
            .Where(endpoint => endpoint.Ip.Length is 4 or 16).Select(endpoint => $"{new IPAddress(endpoint.Ip.Span)}");
        var redactor = new EntryRedactor(addresses.Append($"{snapshot.PublicIPv4}").Append(announcedHost).ToHashSet());
        return Create(reach, redactor, snapshot.IsCaughtUp);
    }

    internal static List<ListedModel> Create(PeerReachability reach, EntryRedactor redactor, bool isCaughtUp)
    {
        // Visitors could not download all of an arriving model.
        reach = reach.WithView(reach.View with { Models = reach.View.Models.RemoveAll(ModelArrival.IsArriving) });
        var (view, alerts) = (reach.View, new AlertEvaluator(reach));
        var isStarting = !isCaughtUp && reach.AwakeMs < view.Policy.Timings.StartupQuietMs;
        // A new model's entry can also arrive before the records of its holders.
        var recentMs = reach.Now.UnixMs - view.Policy.Timings.ProbeMs;
        var healths = ModelHealthReport.Compute(reach).Models
            .Where(health => health.Risk != ModelLossRisk.Checking)
            .Where(health => health.Risk != ModelLossRisk.Lost
                || (!isStarting && view.Find(health.Entry.ModelId)!.AddedMs < recentMs))
            .ToDictionary(health => health.Entry.ModelId);
        // Subscribers download whatever enters the feed, so neither a night nor a late commit may add to it.
        var atRisk = ModelHealthReport.Compute(reach.WithReturned(node => !alerts.IsOverdue(node))).Models
            .Where(health => health.WeightsRisk != ModelLossRisk.Safe).Select(health => health.Entry.ModelId)
            .ToHashSet();
        var byName = view.Models.ToLookup(one => one.Entry.Model, one => one.Entry, StringComparer.OrdinalIgnoreCase);
        var refs = MainHistory.ListRefs(view.Models.Select(model => model.Entry));
        return
        [
            .. view.Models.OrderByDescending(model => model.Origin.HasVanished)
                .ThenBy(model => model.Entry.Model, StringComparer.OrdinalIgnoreCase)
                .ThenByDescending(model => model.AddedMs).Select(model => List(model) with { Refs = refs }),
        ];

        ListedModel List(ModelView model)
        {
            var (entry, health) = (model.Entry, healths.GetValueOrDefault(model.Entry.ModelId));
            var site = new SiteModel(redactor.Redact(entry))
            {
                AddedMs = model.AddedMs,
                Health = health is null ? Unknown : health.Risk.ToName(),
                Copies = health?.Counted ?? 0,
                Target = model.GetTarget(view.Policy),
                OriginState = OriginStatusMapper.Map(model, view.Policy)?.State ?? "",
                IsVanished = model.Origin.HasVanished,
            };
            var name = entry.ShortName;
            var isUnique = !name.StartsWith('-')
                && ModelReferenceResolver.Find(name, [.. byName[entry.Model]]) is [var only]
                && only.ModelId == entry.ModelId;
            return new(
                site, isUnique ? name : entry.ModelId.ToString(), health is not null && atRisk.Contains(entry.ModelId),
                model.Holders.Any(holder => holder.Node == view.Self && holder.Verified.Count == entry.Slices))
            {
                Conditions =
                    HolderConditionFormatter.FormatCounts(health?.Conditions.Select(one => one.Condition) ?? []),
            };
        }
    }
}
