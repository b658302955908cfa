using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.History;

/// <summary>Reads the commits before one head from a hub. Not thread-safe.</summary>
/// <remarks>Its methods throw <see cref="CommandException"/> if the hub fails, or the repository is private.</remarks>
internal sealed class HubHistory(
    ModelCommit head, HubConnection access, HubClient client, CommitFetcher git) : IDisposable
{
    private const int MaxPages = 100;

    private readonly Dictionary<HubFile, List<string>> _namedCode = [];
    private List<string> _newest = [];
    private FetchedCommits? _fetched;
    private bool _hasGitFailed;

    public ModelCommit Head => head;

    public HubClient Client => client;

    /// <summary>The repository, under its current name once <see cref="DescribeMainAsync"/> has run.</summary>
    public HubModelReference Target { get; private set; } = new(access.Server, head.Repository, "");

    /// <summary>Confirms that the repository is still public, and describes it without its files.</summary>
    public async Task<HubModel> DescribeMainAsync(CancellationToken cancellation)
    {
        using var info = (await client.GetJsonAsync(Target.Hub.GetInfoUrl(Target.Model, ""), cancellation)).Json;
        var main = HubJsonParser.ReadModel(info.RootElement, Target, access.Token.Length > 0);
        Target = new(access.Server, main.Name, "");
        return main;
    }

    /// <summary>Lists the commits to examine. Those from <paramref name="examined"/> back need a tag.</summary>
    public async Task<List<HistoryCandidate>> ListAsync(string? examined, CancellationToken cancellation)
    {
        var limit = HistoryRule.GetMaxExamined(head);
        List<string> ids = [];
        var page = Target.Hub.GetCommitsUrl(Target.Model, head.Id);
        for (var pages = 0; page is not null && pages < MaxPages; pages++)
        {
            (var listed, page) = await ReadOptionalAsync(page, ReadIds, cancellation);
            var added = listed.Except(ids).ToList();
            ids.AddRange(added);
            if (added.Count == 0 || ids.Count > limit || ids.Exists(id => id == examined)) break;
        }
        _newest = [.. ids.Where(id => id != head.Id).TakeWhile(id => id != examined).Take(limit)];
        var (refs, _) = await ReadOptionalAsync(
            Target.Hub.GetRefsUrl(Target.Model), root => HubJsonParser.ReadRefs(root), cancellation);
        return HistoryRule.Order(_newest, refs, limit);
    }

    /// <summary>Describes a commit or tag with its files, but without its licence.</summary>
    public Task<HubModel> ReadAsync(string revision, CancellationToken cancellation) =>
        CreateReader(revision).ReadCommitAsync(cancellation);

    public Task<ModelLicence> ReadLicenceAsync(HubModel commit, CancellationToken cancellation) =>
        CreateReader(commit.Commit).ReadLicenceAsync(commit, cancellation);

    /// <summary>Lists the Python files that a commit's configurations name in "auto_map".</summary>
    public async Task<List<string>> ListNamedCodeAsync(HubModel commit, CancellationToken cancellation)
    {
        List<string> named = [];
        if (!commit.Files.Any(file => LoaderFiles.IsPython(file.Path))
            || OriginUrl.Parse(Target.Hub.GetFilesUrl(commit.Name, commit.Commit), out _) is not { } origin)
            return named;
        var configs = commit.Files.Where(file => LoaderFiles.MayNameCode(file.Path, file.Bytes));
        foreach (var config in configs.OrderBy(file => file.Path.Length).Take(RelatedModelsReader.MaxFiles))
        {
            if (!_namedCode.TryGetValue(config, out var paths))
            {
                var content = await client.ReadFileAsync(origin, config, cancellation);
                _namedCode[config] = paths = LoaderFiles.ListNamedCode(config.Path, content);
            }
            named.AddRange(paths);
        }
        return named;
    }

    /// <summary>Returns a commit's proof, or null if Git fails. The newest commits share one request.</summary>
    public async Task<GitCommitProof?> FetchProofAsync(string commit, Manifest files, CancellationToken cancellation)
    {
        if (_hasGitFailed) return null;
        List<string> paths = [.. files.Files.Select(file => file.Path)];
        try
        {
            if (!_newest.Contains(commit))
            {
                using var tagged = await git.FetchHistoryAsync(access, Target.Model, commit, depth: 1, cancellation);
                return await tagged.GatherAsync(commit, paths, cancellation);
            }
            _fetched ??= await git.FetchHistoryAsync(access, Target.Model, head.Id, _newest.Count + 1, cancellation);
            return await _fetched.GatherAsync(commit, paths, cancellation);
        }
        catch (Exception e) when (e is GitException || Disk.IsError(e))
        {
            // The files are worth keeping without, and ProofRetryLoop asks again.
            _hasGitFailed = true;
            return null;
        }
    }

    public void Dispose() => _fetched?.Dispose();

    private HubModelReader CreateReader(string revision) =>
        new(client, new(Target.Hub, Target.Model, revision), access.Token.Length > 0);

    private static IEnumerable<string> ReadIds(JsonElement page) => page.ValueKind != JsonValueKind.Array ? []
        : page.EnumerateArray().Select(row => HubJsonParser.ReadString(row, "id"))
            .Where(id => ModelName.IsCommit(id));

    // A mirror may lack these routes, and squashing a history removes the head from it.
    private async Task<(List<T> Rows, Uri? Next)> ReadOptionalAsync<T>(
        Uri url, Func<JsonElement, IEnumerable<T>> read, CancellationToken cancellation)
    {
        try
        {
            var (json, next) = await client.GetJsonAsync(url, cancellation);
            using (json) return ([.. read(json.RootElement)], next);
        }
        catch (CommandException e) when (e.ExitCode == ExitCode.NotFound)
        {
            return ([], null);
        }
    }
}
