using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;
using Entry = WeightSwarm.Core.Content.Models.Entry;
using ManifestFile = WeightSwarm.Core.Content.Models.ManifestFile;
using ModelHealth = WeightSwarm.Core.Replication.Planning.Counting.ModelHealth;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>find</c>, which searches the network for a model, a revision or a single file.</summary>
internal sealed class FindModelHandler(SwarmCoreWorkQueue inbox, ManifestFileSearcher files, Clock clock)
{
    private const string ByFile = "file";

    public async Task<FindReply> FindAsync(FindRequest request, CancellationToken cancellation)
    {
        if (request.Text.Length == 0 == (request.Sha256.Length == 0))
            throw ControlException.Usage("bad-find", "give either a search text or the SHA-256 of a file");
        var entries = await inbox.QueryAsync(
            core => ModelLookup.RequireModels(core).Select(model => model.Entry).ToList(), cancellation);
        var named = CatalogueFuzzySearch.Find(request.Text, entries, out var by);
        if (!named.IsEmpty)
            return await BuildReplyAsync(
                FormatFoundBy(by), [.. named.Select(entry => (entry, NoFiles))], 0, cancellation);
        if (CreateFileFilter(request) is not { } isWanted) throw CreateNotFoundError(request, entries, 0);
        var found = await files.FindAsync(entries, isWanted, cancellation);
        return found.Models.IsEmpty
            ? throw CreateNotFoundError(request, entries, found.Unread)
            : await BuildReplyAsync(ByFile, found.Models, found.Unread, cancellation);
    }

    private static ImmutableArray<ManifestFile> NoFiles => [];

    /// <summary>Creates a file filter; null if the text is neither a hash nor a file name.</summary>
    private static Func<ManifestFile, bool>? CreateFileFilter(FindRequest request)
    {
        var hash = request.Sha256.Length > 0 ? request.Sha256 : StripHashPrefix(request.Text);
        if (Hash256.TryParseHex(hash, out var sha256)) return file => file.Sha256 == sha256;
        var name = request.Text.Split('/')[^1];
        return Path.HasExtension(name)
            ? file => file.Path.Split('/')[^1].Equals(name, StringComparison.OrdinalIgnoreCase)
            : null;
    }

    // Other programs write hashes as "sha256:…" or "sha256-…".
    private static string StripHashPrefix(string text) =>
        text.StartsWith("sha256", StringComparison.OrdinalIgnoreCase) && text.Length > 7 ? text[7..] : text;

    private static ControlException CreateNotFoundError(FindRequest request, List<Entry> entries, int unread)
    {
        var what = request.Text.Length > 0 ? $"'{request.Text}'" : $"a file with the SHA-256 {request.Sha256}";
        var more = unread == 0
            ? "" : $"the file lists of {unread} {(unread == 1 ? "model" : "models")} are currently unavailable; ";
        return new ControlException(
            ControlExit.NotFound, "not-found",
            $"no node in this network has {what}, as far as this node knows; {more}"
                + NameSuggestions.FormatQuestion(ModelReferenceResolver.Suggest(request.Text, entries))
                + "if it is still on Hugging Face or on a disk, preserve it with `weightswarm add`");
    }

    private Task<FindReply> BuildReplyAsync(
        string by, ImmutableArray<(Entry Entry, ImmutableArray<ManifestFile> Files)> found, int unread,
        CancellationToken cancellation) => inbox.QueryNetworkAsync(core =>
    {
        var healths = ComputeHealth(core, found.Select(item => item.Entry.ModelId).ToHashSet());
        var reply = new FindReply { By = by, Unread = (uint)unread };
        reply.Found.AddRange(found
            .Select(item => MapFound(core, item.Entry, item.Files, healths.GetValueOrDefault(item.Entry.ModelId)))
            .OrderByDescending(item => item.Copies).ThenBy(item => item.Model.Name, StringComparer.Ordinal));
        return reply;
    }, cancellation);

    private Dictionary<Hash256, ModelHealth> ComputeHealth(SwarmCore core, HashSet<Hash256> models)
    {
        if (core.View is not { } view) return [];
        var filtered = view with { Models = [.. view.Models.Where(model => models.Contains(model.Entry.ModelId))] };
        return HealthReport.FromView(filtered, clock.Now).Models.ToDictionary(health => health.Entry.ModelId);
    }

    private static FoundInfo MapFound(
        SwarmCore core, Entry entry, ImmutableArray<ManifestFile> files, ModelHealth? health)
    {
        var info = new FoundInfo
        {
            Model = ModelReplyMapper.Map(core, entry),
            Copies = (uint)(health?.Counted ?? 0),
            Online = (uint)(health?.Online ?? 0),
            Watched = health is not null,
        };
        info.Files.AddRange(files.Select(ModelReplyMapper.Map));
        return info;
    }

    private static string FormatFoundBy(CatalogueMatchKind by) => by switch
    {
        CatalogueMatchKind.Name => "name",
        CatalogueMatchKind.Revision => "revision",
        CatalogueMatchKind.OtherRevision => "other-revision",
        CatalogueMatchKind.Source => "source",
        CatalogueMatchKind.Words => "words",
        _ => "relative",
    };
}
