using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Content.Models;
using static WeightSwarm.Tests.Import.Follow.GeneratedLab;

namespace WeightSwarm.Tests.Import.Follow;

/// <summary>A catalogue entry, and the commit from which it was downloaded.</summary>
internal sealed record PublishedCommit(LabRepository Repository, LabCommit Commit, ModelView Model)
{
    /// <summary>That commit, and those that were attached to the entry.</summary>
    public ImmutableList<LabCommit> Commits { get; init; } = [Commit];
}

/// <summary>
/// Runs a rule's listing, inspection, planning and problems with the default timers, in virtual time. Only the I/O is
/// simulated: requests, downloads at 100 MB/s, and the catalogue.
/// </summary>
internal sealed class SimulatedCurator(GeneratedLab lab, FollowRule rule)
{
    private const long BytesPerMs = 100_000;

    private static readonly long _checkMs = TimingProfile.Real.FollowMs, _tickMs = _checkMs / 10;

    private readonly Follower _follower = new(new FollowState(rule, "network", []));
    private readonly List<Download> _downloads = [];
    private HashSet<(string, string)> _alerts = [];
    private long _changedMs = lab.NowMs;

    public List<PublishedCommit> Published { get; } = [];

    /// <summary>The notifications that were sent.</summary>
    public List<Alert> Notifications { get; } = [];

    /// <summary>The last time at which each name was the subject of a problem.</summary>
    public Dictionary<string, long> NamedMs { get; } = [];

    public FollowPlan Plan => _follower.Plan!;

    /// <summary>The downloads that still occupy the disk.</summary>
    public IEnumerable<StoredDownloadJob> Unfinished => _downloads.Select(one => one.Job).Where(job => job.Exit != 0);

    /// <summary>Advances by one round of the follow loop, or to the last one before something can change.</summary>
    public async Task StepAsync(Action observe)
    {
        var (beforeMs, wasReachable, eventMs) = (lab.NowMs, lab.IsReachable, lab.NextEventMs);
        var nowMs = beforeMs + Math.Max(1, (GetIdleUntilMs() - beforeMs) / _tickMs) * _tickMs;
        // The checks in between would have found nothing new.
        if (nowMs - _tickMs > _follower.NextCheckMs && _follower.NextCheckMs > 0)
            _follower.NextCheckMs += (nowMs - _tickMs - _follower.NextCheckMs) / _checkMs * _checkMs;
        lab.AdvanceTo(nowMs, observe);
        if (eventMs <= nowMs) _changedMs = nowMs;
        foreach (var download in _downloads.Where(one => one.Job.EndedMs == 0))
            Advance(download, nowMs - beforeMs, wasReachable);
        if (_follower.NextCheckMs <= nowMs)
        {
            await CheckAsync();
            _follower.ScheduleCheck(nowMs, _checkMs);
        }
        while (await WorkAsync()) _changedMs = nowMs;
        Notify();
    }

    private long GetIdleUntilMs()
    {
        if (_follower.Plan is null || _follower.State.CheckedMs <= _changedMs) return _follower.NextCheckMs is var due
            && _downloads.TrueForAll(one => one.Job.EndedMs > 0) ? Math.Min(due, lab.NextEventMs) : lab.NowMs;
        var context = ReadContext();
        var waits = Plan[FollowCode.Waiting].Select(one => one.Repository)
            .Select(one => one.SeenMs + QuietTime.GetMs(one, context));
        var retries = Plan[FollowCode.Failed].Select(one => one.Repository.Verdict!.UntilMs);
        return _downloads.Exists(one => one.Job.EndedMs == 0) ? lab.NowMs
            : waits.Concat(retries).Append(lab.NextEventMs - 1).Append(lab.NowMs + Day).Min();
    }

    private async Task CheckAsync()
    {
        try
        {
            var listing = await LabListing.ReadAsync(_follower.State, lab, CancellationToken.None);
            _follower.Update(state => listing.ApplyTo(state, lab.NowMs));
            _follower.Failures = 0;
        }
        catch (CommandException)
        {
            _follower.Failures++;
        }
    }

    /// <summary>Plans, and takes the most urgent step. Returns whether there was one.</summary>
    private async Task<bool> WorkAsync()
    {
        var context = ReadContext();
        FollowProgress.Plan(_follower, context);
        if (_downloads.RemoveAll(one => (one.Job.Exit == 0 && one.Job.EndedMs > 0) || Plan.Supersedes(one.Job)) > 0)
            return true;
        if (_downloads.Find(one => one.Job.EndedMs == 0 && !Plan.Wants(one.Job.Model)) is { } unwanted)
        {
            End(unwanted, new(ErrorCode.Unwanted, "unwanted"));
            return true;
        }
        var next = Plan.ListNext(isNew: true, mayDownload: true)
            .Concat(Plan.ListNext(isNew: false, mayDownload: _downloads.Count(one => one.Job.EndedMs == 0) < 4))
            .FirstOrDefault();
        if (next is null || _follower.Failures > 0) return false;
        try
        {
            lab.CheckReachable();
            var found = lab.Find(next.Repository.Name)
                ?? throw new CommandException(ErrorCode.NoSuchModel, "not public");
            if (next.Code == FollowCode.Unchecked) await InspectAsync(next.Repository, found, context);
            else await StartAsync(next.Repository, found, context);
        }
        catch (CommandException e)
        {
            _follower.Update(next.Repository, now => FollowProgress.Fail(now, e, lab.NowMs, _checkMs));
        }
        return true;
    }

    private async Task InspectAsync(FollowedRepository repository, LabRepository found, FollowContext context)
    {
        var commit = found.Heads.Select(head => head.Commit).FirstOrDefault(one => one.Id == repository.Listed.Commit)
            ?? throw new CommandException(ErrorCode.NoSuchRevision, "no such commit");
        var reader = new CommitReader(found, commit, Published);
        _follower.Update(
            repository, await CommitInspector.InspectAsync(reader, repository, context, CancellationToken.None));
    }

    private async Task StartAsync(FollowedRepository repository, LabRepository found, FollowContext context)
    {
        if ((found.Name, found.Head.Id) != (repository.Name, repository.Listed.Commit))
        {
            await CheckAsync();
            throw new CommandException(ErrorCode.Changed, "changed");
        }
        if (repository.Head?.SameAs is { } same)
        {
            AddAliases(Published.FindIndex(one => $"{one.Model.Entry.ModelId}" == same), repository.Listed, lab.NowMs);
            _follower.Update(repository, now => now with { Verdict = new(FollowCode.Unchanged) });
            return;
        }
        if (TryAttach(repository, found, context))
        {
            _follower.Update(repository, now => now with { Verdict = new(FollowCode.Unchanged) });
            return;
        }
        var job = new HubDownloadJob(rule.Hub, Proxy: null)
        {
            Model = found.Name,
            Revision = found.Head.Id,
            Bytes = found.Head.Bytes,
            StartedMs = lab.NowMs,
            Trigger = repository.IsNew ? AddTrigger.NewPublication : AddTrigger.Backfill,
        };
        _downloads.RemoveAll(one => one.Job.IsSame(job));
        _downloads.Add(new(found, found.Head, repository.Listed, repository.Licence) { Job = job });
        _follower.Update(
            repository, now => FollowBudget.Charge(now, job.Bytes, context) with { JobRevision = job.Revision });
    }

    private bool TryAttach(FollowedRepository repository, LabRepository found, FollowContext context)
    {
        var (commit, revisions) = (found.Head, context.GetRevisions(repository));
        var index = Published.FindLastIndex(one => revisions.Contains(one.Model)
            && AttachmentRule.Allows(CommitFile.From(commit.Files), isWhole: true, one.Commit.ListManifestFiles()));
        if (index < 0) return false;
        var attachment = new CommitAttachment(
            found.Name, commit.Id, ManifestHash: default, commit.Bytes, commit.Files.Length, lab.NowMs)
        {
            Aliases = ModelAliases.Create([new GitRef(GitRef.Main, IsTag: false, lab.NowMs)], []),
        };
        var published = Published[index];
        Published[index] = published with
        {
            Model = published.Model with { Entry = published.Model.Entry.Attach([attachment]) },
            Commits = published.Commits.Add(commit),
        };
        return true;
    }

    private void Advance(Download download, long elapsedMs, bool isReachable)
    {
        var isServed = isReachable && download.Commit.Id != download.Repository.BrokenCommit;
        download.FailingMs = isServed ? 0 : download.FailingMs + elapsedMs;
        if (isServed) download.DoneBytes += elapsedMs * BytesPerMs;
        if (!download.Repository.IsPublic) End(download, new(ErrorCode.Gone, "gone"));
        else if (download.FailingMs > 2 * _checkMs)
            End(download, new(ErrorCode.HubUnreachable, "keeps failing"));
        else if (download.DoneBytes >= download.Job.Bytes) Publish(download);
    }

    private void End(Download download, CommandException error) =>
        download.Job = (HubDownloadJob)download.Job.WithError(error) with { EndedMs = lab.NowMs };

    private void Publish(Download download)
    {
        var entry = NamedEntry.Create(download.Job.Model, download.Commit.Id, 0) with
        {
            ModelId = Hash256.Compute(BitConverter.GetBytes(Published.Count)),
            Bytes = download.Commit.Bytes,
            Licence = download.Licence,
            Completeness = ModelFileSetCompleteness.Commit,
        };
        Published.Add(new(download.Repository, download.Commit, new ModelView(entry, [], []) { AddedMs = lab.NowMs }));
        AddAliases(Published.Count - 1, download.Listed, download.Job.StartedMs);
        download.Job = download.Job with { EndedMs = lab.NowMs };
    }

    private void AddAliases(int index, ListedRepository listed, long seenMs)
    {
        var (model, entry) = (Published[index].Model, Published[index].Model.Entry);
        entry = entry with { Aliases = entry.Aliases.Add(listed.GetAliases(entry, seenMs)) };
        Published[index] = Published[index] with { Model = model with { Entry = entry } };
    }

    private void Notify()
    {
        var problems = FollowDiagnostics.Check(_follower, new Instant(lab.NowMs, lab.NowMs), _checkMs, "self");
        var jobProblems = _downloads.Where(one => one.Job.Exit != 0)
            .Select(one => DownloadJob.Restore(one.Job, TimeProvider.System).Diagnose()!);
        var alerts = Alert.FromDiagnostics(problems.Concat(jobProblems));
        Notifications.AddRange(alerts.Where(alert => !_alerts.Contains(alert.Key)));
        foreach (var alert in alerts) NamedMs[alert.About] = lab.NowMs;
        _alerts = [.. alerts.Select(alert => alert.Key)];
    }

    private FollowContext ReadContext() => new(
        lab.NowMs, [.. Published.Select(one => one.Model)], [],
        [.. _downloads.Select(one => new FollowJob(one.Job, ""))])
    {
        Network = "network",
        Scope = "",
    };

    private sealed record Download(LabRepository Repository, LabCommit Commit, ListedRepository Listed, string Licence)
    {
        public required HubDownloadJob Job { get; set; }
        public long DoneBytes { get; set; }
        public long FailingMs { get; set; }
    }

    private sealed class CommitReader(LabRepository repository, LabCommit commit, List<PublishedCommit> published)
        : ICommitReader
    {
        public Task<ImmutableArray<HubFile>> ListFilesAsync(CancellationToken cancellation) =>
            Task.FromResult(commit.Files);

        public Task<string?> FindMissingAsync(ImmutableArray<HubFile> files, CancellationToken cancellation) =>
            Task.FromResult(commit.IsComplete ? null : "missing: a shard");

        public Task<ModelLicence> ReadLicenceAsync(
            ImmutableArray<HubFile> files, CancellationToken cancellation) => Task.FromResult(
            ModelLicence.Decide(
                repository.Tag.Length > 0 ? [repository.Tag] : [], "",
                repository.LicenceText is { } text ? [text] : []));

        public Task<string> HashAsync(HubFile file, CancellationToken cancellation) =>
            Task.FromResult($"{LabCommit.GetHash(file)}");

        public Task<IReadOnlyList<ManifestFile>> ListCataloguedAsync(
            ModelCommit commit, CancellationToken cancellation) => Task.FromResult<IReadOnlyList<ManifestFile>>(
            published.Single(one => one.Model.Entry.ModelId == commit.ModelId).Commit.ListManifestFiles());
    }
}
