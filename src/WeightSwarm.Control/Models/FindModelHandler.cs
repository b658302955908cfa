using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using ManifestFile = WeightSwarm.Core.Content.Models.ManifestFile;
using ModelHealth = WeightSwarm.Core.Replication.Planning.Counting.ModelHealth;

namespace WeightSwarm.Control.Models;

/// <summary>Handles <c>find</c>, which searches the network for a model, a revision or a single file.</summary>
internal sealed class FindModelHandler(SwarmHandle swarm, ManifestFileSearcher files, ModelLookup lookup, Clock clock)
    : IControlHandler
{
    internal const string ByFile = "file";

    public IEnumerable<Rpc> Rpcs => [new("Find", FindAsync)];

    public async Task<FindReply> FindAsync(FindRequest request, CancellationToken cancellation)
    {
        if (request.Text.Length == 0 == (request.Sha256.Length == 0))
            throw new CommandException(ErrorCode.BadFind, "give either text to search for or the SHA-256 of a file");
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var models = ModelLookup.RequireModels(snapshot, lookup.SuggestSearch(request.Text));
        ImmutableArray<CatalogueEntry> entries = [.. models.Select(model => model.Entry)];
        var result = await lookup.SearchAsync(request.Text, entries, cancellation);
        if (!result.Best.IsEmpty)
        {
            var commits = result.Best.ListLatestCommits();
            var reply = BuildReply(snapshot!, FormatFoundBy(result.By), [.. commits.Select(one => (one, NoFiles))], 0);
            reply.AlsoMatching.Add(result.ListOtherNames());
            return reply;
        }
        if (CreateFileQuery(request) is not { } query) throw CreateNotFoundError(request, entries, 0);
        var found = await files.FindAsync(entries, query, cancellation);
        return found.Models.IsEmpty
            ? throw CreateNotFoundError(request, entries, found.Unread)
            : BuildReply(snapshot!, ByFile, found.Models, found.Unread);
    }

    private static ImmutableArray<ManifestFile> NoFiles => [];

    /// <summary>Creates a query for files; null if the text is neither a hash nor a file name.</summary>
    internal static ManifestFileQuery? CreateFileQuery(FindRequest request)
    {
        var hash = request.Sha256.Length > 0 ? request.Sha256 : StripHashPrefix(request.Text);
        if (Hash256.TryParseHex(hash, out var sha256)) return ManifestFileQuery.ByHash(sha256);
        return Path.HasExtension(request.Text.Split('/')[^1]) ? ManifestFileQuery.ByName(request.Text) : null;
    }

    // Other programs write hashes as "sha256:…" or "sha256-…".
    private static string StripHashPrefix(string text) =>
        text.StartsWith("sha256", StringComparison.OrdinalIgnoreCase) && text.Length > 7 ? text[7..] : text;

    private CommandException CreateNotFoundError(
        FindRequest request, ImmutableArray<CatalogueEntry> entries, int unread)
    {
        var what = request.Text.Length > 0 ? $"'{request.Text}'" : $"a file with the SHA-256 {request.Sha256}";
        var more = unread == 0 ? "" : $"the file lists of {Plural.Format(unread, "model")} are currently unavailable; ";
        return new CommandException(
            ErrorCode.NotFound,
            $"no node in this network has {what}, as far as this node knows; {more}"
                + NameSuggestions.FormatQuestion(ModelNameHints.Suggest(request.Text, entries))
                + "if it is still on Hugging Face or on a disk, preserve it with `weightswarm add`"
                + lookup.SuggestSearch(request.Text));
    }

    private FindReply BuildReply(
        SwarmSnapshot snapshot, string by,
        ImmutableArray<(ModelCommit Commit, ImmutableArray<ManifestFile> Files)> found, int unread)
    {
        var models = found.Select(item => snapshot.View!.Find(item.Commit.ModelId)!)
            .OrderBy(model => model.Entry.ModelId);
        var reach = snapshot.GetReachability(clock.Now)!;
        var healths = ModelHealthReport.Enumerate(reach.WithView(reach.View with { Models = [.. models] }))
            .ToDictionary(health => health.Entry.ModelId);
        var reply = new FindReply { By = by, Unread = (uint)unread };
        var byName = snapshot.View!.Models.SelectMany(model => model.Entry.ListCommits())
            .ToLookup(commit => (commit.Model, commit.Revision));
        reply.Found.AddRange(found
            .Select(item => MapFound(
                snapshot, item.Commit, item.Files, healths[item.Commit.ModelId],
                [.. byName[(item.Commit.Model, item.Commit.Revision)]]))
            .OrderBy(item => item.Superseded).ThenByDescending(item => item.Copies)
            .ThenBy(item => item.Model.Name, StringComparer.Ordinal));
        return reply;
    }

    private static FoundInfo MapFound(
        SwarmSnapshot snapshot, ModelCommit commit, ImmutableArray<ManifestFile> files, ModelHealth health,
        ImmutableArray<ModelCommit> sameRevision) => new()
        {
            Model = ModelReplyMapper.MapCatalogued(snapshot, commit),
            Copies = (uint)health.Counted,
            Online = (uint)health.Online,
            Superseded = !commit.IsAttached && !CommitEntryRanking.SelectBest(sameRevision).Contains(commit),
            Files = { files.Select(ModelReplyMapper.Map) },
        };

    internal static string FormatFoundBy(CatalogueMatchKind by) => by switch
    {
        CatalogueMatchKind.Name => "name",
        CatalogueMatchKind.Revision => "revision",
        CatalogueMatchKind.OtherRevision => "other-revision",
        CatalogueMatchKind.Source => "source",
        CatalogueMatchKind.Words => "words",
        _ => "relative",
    };
}
