using System.Security.Cryptography;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Decides whether a repository's latest commit is a complete release that the catalogue lacks.</summary>
public sealed class CommitInspector(ModelContentProvider contents, SwarmHandle swarm, Clock clock)
{
    private const long MinorChangeMs = 90 * 86_400_000L;

    /// <summary>After this long without a commit, an upload is taken to have finished: an hour.</summary>
    private long UploadPauseMs => 12 * swarm.Timings.FollowMs;

    /// <summary>Returns the commit's size and verdict, given the repository's catalogued revisions.</summary>
    /// <exception cref="CommandException">The server fails, or the commit cannot be a model.</exception>
    internal async Task<(long Bytes, FollowVerdict Verdict)> InspectAsync(
        HuggingFaceClient client, HuggingFaceModelReference target, FollowedRepository repository,
        IEnumerable<ModelView> catalogued, CancellationToken cancellation)
    {
        var listed = repository.Listed;
        var files = await new HuggingFaceModelReader(client, target, hasToken: true)
            .ReadFilesAsync(listed.Name, listed.Commit, cancellation);
        var model = new HuggingFaceModel(listed.Name, listed.Commit, [], "", listed.IsGated, files);
        if (!files.Any(file => ReleaseFiles.IsWeights(file.Path, file.Bytes)))
            return (model.Bytes, new(FollowCode.Incomplete, "has no weights yet"));
        model = HuggingFaceAddPlan.Create(new(listed.Name, new AddOptions()), target, model).Model;

        var awaited = ReleaseFiles.FindExpectedFile([.. files.Select(file => file.Path)]);
        foreach (var revision in catalogued.OrderByDescending(revision => revision.AddedMs))
        {
            var (content, problem) = await contents.GetAsync(revision.Entry, cancellation);
            var known = content?.Manifest.Files.ToDictionary(file => file.Path) ?? throw new CommandException(
                CommandExitCode.Incomplete, ErrorCode.NoPeer,
                $"cannot compare it with its catalogued revision: {problem}");
            if (await CompareAsync(client, target, model, known, revision.AddedMs, cancellation) is { } unchanged)
                return (model.Bytes, unchanged);
            if (IsPartlyReplaced(model, known)) awaited = "other new shards";
        }
        var missing = await new HuggingFaceModelInspector(client, target, model).DescribeMissingAsync(cancellation);
        if (missing.FirstOrDefault() is { } first)
            return (model.Bytes, new(FollowCode.Incomplete, $"not completely uploaded; {PlainText.Sanitise(first)}"));
        var settledMs = Math.Min(repository.SeenMs, listed.ModifiedMs > 0 ? listed.ModifiedMs : long.MaxValue)
            + UploadPauseMs;
        return settledMs > clock.Now.UnixMs && awaited is not null
            ? (model.Bytes, new(FollowCode.Incomplete, $"waiting up to an hour for its {awaited}", settledMs))
            : (model.Bytes, new(FollowCode.Ready));
    }

    /// <summary>Whether a set of shards mixes old and new files, as it does while it is being uploaded again.</summary>
    private static bool IsPartlyReplaced(HuggingFaceModel model, Dictionary<string, ManifestFile> known) => model.Files
        .Where(file => file.Sha256.Length > 0 && known.ContainsKey(file.Path))
        .GroupBy(file => ReleaseFiles.GetShardSet(file.Path), file => file.Sha256 == $"{known[file.Path].Sha256}")
        .Any(areSame => areSame.Distinct().Count() > 1);

    /// <summary>Returns why a catalogued revision makes the commit unnecessary; null if it does not.</summary>
    private async Task<FollowVerdict?> CompareAsync(
        HuggingFaceClient client, HuggingFaceModelReference target, HuggingFaceModel model,
        Dictionary<string, ManifestFile> known, long addedMs, CancellationToken cancellation)
    {
        var origin = OriginUrl.Parse(target.Hub.GetFilesUrl(model.Name, model.Commit), out var fault)
            ?? throw CommandException.Usage(ErrorCode.BadHub, $"the URL of its files {fault}");
        var verdict = new FollowVerdict(FollowCode.Unchanged, "only its documentation has changed");
        foreach (var file in model.Files)
        {
            var isWeights = ReleaseFiles.IsWeights(file.Path, file.Bytes);
            if (!isWeights && ReleaseFiles.IsDocumentation(file.Path)) continue;
            // An entry lacks the files that contained a secret, and so would the next one.
            if (known.TryGetValue(file.Path, out var old)
                ? old.Bytes == file.Bytes && $"{old.Sha256}" == await GetSha256Async(file)
                : !isWeights && await HasSecretAsync(file)) continue;
            if (isWeights || old is null && ReleaseFiles.IsLoaderFile(file.Path)
                || addedMs + MinorChangeMs <= clock.Now.UnixMs) return null;
            verdict = new(
                FollowCode.Unchanged, "the same weights; other changes are added every 90 days",
                addedMs + MinorChangeMs);
        }
        return verdict;

        Task<ReadOnlyMemory<byte>> ReadAsync(HuggingFaceFile file) =>
            client.GetBytesAsync(origin.GetFileUrl(file.Path), cancellation);

        async Task<string> GetSha256Async(HuggingFaceFile file) => file.Sha256.Length > 0
            ? file.Sha256 : Convert.ToHexStringLower(SHA256.HashData((await ReadAsync(file)).Span));

        async Task<bool> HasSecretAsync(HuggingFaceFile file) =>
            file.Bytes <= SecretScanner.MaxSearchedBytes && !SecretScanner.IsEssential(file.Path)
            && SecretScanner.Find((await ReadAsync(file)).Span) is not null;
    }
}
