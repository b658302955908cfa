using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere;

/// <summary>Runs the download jobs of one <c>add --anywhere</c>: one for each torrent that is tried.</summary>
public sealed class FoundCommitJobs(NameSearch search, AddOptions options, DownloadJobManager jobs)
    : ICopyDownload<DownloadJob>
{
    private readonly Dictionary<Hash256, DownloadJob> _started = [];
    private volatile DownloadJob? _current;

    /// <summary>The job of the copy that is being tried; null before it has started.</summary>
    public DownloadJob? Current => _current;

    /// <inheritdoc/>
    public long? ReceivedBytes => _current?.Progress.Current switch
    {
        null => 0,
        // Any other reason, such as a pause, is not the holder's fault.
        { Phase: AddPhase.Downloading, WaitReason: "" or TorrentDownloader.NoPeer } progress => progress.Done,
        _ => null,
    };

    /// <summary>Cancelled when the daemon stops. The current job then stays stored, and resumes by itself.</summary>
    internal CancellationToken Stopping { get; init; }

    /// <summary>Whether the node is still in the network in which its owner agreed to publish the model.</summary>
    internal Func<bool> IsInSameNetwork { get; init; } = () => true;

    private async Task<TorrentAddPlan> PlanAsync(
        FoundCopy copy, IEnumerable<IPEndPoint> seeders, CancellationToken cancellation)
    {
        var (content, proof) = await search.ReadMetadataAsync(copy, cancellation);
        var commit = content.Commit;
        var files = content.CommitManifest.Files.RemoveAll(file => !search.Query.Selects(file.Path));
        var attached = files.Except(content.Manifest.Files).Select(file => file.Path).ToImmutableArray();
        var inTorrent = files.Select(file => file.Path).Except(attached).ToHashSet();
        var priorities = new byte[content.Metainfo.Pieces];
        foreach (var file in content.Metainfo.Files.Where(file => inTorrent.Contains(file.Path)))
            priorities.AsSpan(file.FirstPiece, file.Pieces).Fill(1);
        var saved = new SavedTorrentDownload(content.Metainfo.ToEngineBytes(), [], [.. seeders.Select(at => $"{at}")])
        {
            Priorities = priorities,
            Found = new(
                search.Query.Repository, $"{copy.Holder}", Manifest.FromFiles(files).ToBytes().ToArray(), proof,
                attached, GetExtent(copy), ParseLicence(commit.Entry.Licence)),
        };
        return new TorrentAddPlan(
            ModelName.Parse(commit.Model, out _)!, options.ParseLicence(), $"magnet:?xt=urn:btmh:1220{commit.ModelId}",
            saved, [.. files.Select(file => new ThirdPartyTorrentFile(file.Path, file.Bytes))]);
    }

    /// <inheritdoc/>
    public async Task<DownloadJob> RunAsync(
        FoundCopy copy, IReadOnlyList<IPEndPoint> seeders, CancellationToken cancellation)
    {
        _current = null;
        var plan = await PlanAsync(copy, seeders, cancellation);
        var revision = GetExtent(copy) == ModelFileSetCompleteness.Selection
            ? CommitSubsetRevisionName.GetRevision(search.Query.Commit, plan.Files.Select(file => file.Path))
            : search.Query.Commit;
        if (!IsInSameNetwork()) throw NetworkMembershipService.NetworkChanged(copy.Commit.Model);
        var job = await jobs.StartAsync(plan.ToDownload(options with { Revision = revision }), null, cancellation);
        _current = _started[copy.Commit.ModelId] = job;
        try
        {
            await job.Done.WaitAsync(cancellation);
            return job;
        }
        catch (OperationCanceledException) when (!Stopping.IsCancellationRequested)
        {
            await job.StopAsync(new CommandException(
                CommandExitCode.Incomplete, ErrorCode.SeederLeft,
                "its holders were too slow; adding it again with --anywhere resumes the download"));
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task DiscardAsync(Hash256 torrent)
    {
        if (_started.Remove(torrent, out var job) && job.Added is null && jobs.List().Contains(job))
            await jobs.CancelAsync($"{job.Number}");
    }

    private static ModelFileSetCompleteness GetExtent(FoundCopy copy)
    {
        if (copy.Coverage.Wanted.Files < copy.Commit.Files) return ModelFileSetCompleteness.Selection;
        if (copy.Coverage.Missing.IsEmpty) return ModelFileSetCompleteness.Commit;
        // A partial copy keeps the form of its revision, on which the name of its torrent and so its ID depend.
        return ModelName.IsCommit(copy.Commit.Revision)
            ? ModelFileSetCompleteness.Unconfirmed : ModelFileSetCompleteness.Selection;
    }

    private static string ParseLicence(string claimed)
    {
        try
        {
            return new AddOptions { Licence = claimed }.ParseLicence();
        }
        catch (CommandException)
        {
            return "";
        }
    }
}
