using WeightSwarm.Import.Add;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>What a running job must do because its model was added again.</summary>
internal enum RepeatEffect
{
    None,
    Restart,

    /// <summary>Save the new plan in the download's folder, and then restart.</summary>
    PrepareAndRestart,
}

/// <summary>
/// The state that only one kind of job has, and the decisions that depend on it. It lasts from one attempt to the next,
/// and is lost when the daemon stops. <see cref="StoredDownloadJob"/> has the facts that are fixed for each kind.
/// </summary>
internal abstract class JobSource
{
    /// <inheritdoc cref="DownloadJob.Notes"/>
    public virtual IEnumerable<string> Notes => [];

    /// <summary>
    /// Why a rule's previous job for the same commit failed; usually empty. It stays a problem during the retry, so
    /// that the owner is notified once.
    /// </summary>
    public virtual string EarlierProblem => "";

    /// <summary>The job that has taken over from this one; usually null.</summary>
    public virtual DownloadJob? Successor => null;

    /// <summary>Takes note of the finished job that <paramref name="job"/> repeats.</summary>
    public virtual void OnRetry(StoredDownloadJob job, StoredDownloadJob finished)
    {
    }

    /// <summary>Applies a later <c>add</c> of the same model. <paramref name="save"/> stores a changed job.</summary>
    public virtual RepeatEffect Repeat(StoredDownloadJob job, DownloadPlan plan, Action<StoredDownloadJob> save) =>
        RepeatEffect.None;

    /// <summary>Returns the job with what became known only when its model was added.</summary>
    public virtual StoredDownloadJob Complete(StoredDownloadJob job, AddModelResult added) => job;

    /// <summary>Says what a failed download leaves in its folder; null if that is not worth mentioning.</summary>
    public virtual string? DescribeKeptFiles(StoredDownloadJob job, ModelDownloadFolder folder) => null;
}

/// <summary>The state of a <see cref="HubLookupJob"/>.</summary>
internal sealed class HubLookupSource(HubConnection access) : JobSource
{
    public HubConnection Access => access;

    /// <summary>Null until the lookup succeeds.</summary>
    public HubAddPlan? Found { get; set; }

    /// <summary>The download that the lookup has started; null if none.</summary>
    public DownloadJob? Download { get; set; }

    public override DownloadJob? Successor => Download;
}

/// <summary>The state of a <see cref="HubDownloadJob"/>.</summary>
internal sealed class HubDownloadSource(HubConnection access) : JobSource
{
    private volatile HubConnection _access = access;
    private string _earlierProblem = "";

    /// <summary>The server, token and proxy. A later <c>add</c> can replace them.</summary>
    public HubConnection Access => _access;

    /// <summary>Whether the commit proof has been requested before the files.</summary>
    public bool HasTriedProof { get; set; }

    /// <summary>Why this job does not ask for the commit proof again; usually null.</summary>
    public GitException? FinalProofError { get; set; }

    /// <summary>Whether the server rejected the access token, so that the files were downloaded anonymously.</summary>
    public bool IsTokenRejected { get; set; }

    /// <summary>The number of files that the latest attempt found complete and intact.</summary>
    public int VerifiedFiles { get; set; }

    public override IEnumerable<string> Notes => IsTokenRejected ? [HubErrors.FormatRejectedTokenNote(Access.Hub)] : [];

    public override string EarlierProblem => _earlierProblem;

    public override void OnRetry(StoredDownloadJob job, StoredDownloadJob finished)
    {
        if (job.IsFollowed && finished.Code != ErrorCode.Unwanted) _earlierProblem = finished.Problem;
    }

    // Nobody reads the result of a rule's download, so the list of jobs shows what was left out.
    public override StoredDownloadJob Complete(StoredDownloadJob job, AddModelResult added) =>
        ExcludedFileMessages.FindSecretsWarning(added.Notes) is not { } secrets ? job
            : job with { Problem = job.Problem.Length == 0 ? secrets : $"{job.Problem}; {secrets}" };

    /// <summary>Switches to the later command's server, token and proxy.</summary>
    public override RepeatEffect Repeat(StoredDownloadJob job, DownloadPlan plan, Action<StoredDownloadJob> save)
    {
        // A rule must not redirect a user's download.
        if (plan.Access is not { } next || (plan.Job.IsFollowed && !job.IsFollowed)) return RepeatEffect.None;
        // A token is kept only for the server that it was given for.
        if (next.Hub == Access.Hub && next.Token.Length == 0) next = next with { Token = Access.Token };
        if (next == Access) return RepeatEffect.None;
        var switched = (HubJob)job with { Url = next.Hub, Proxy = next.StorableProxy };
        if (switched != job) save(switched);
        _access = next;
        HasTriedProof = false;
        FinalProofError = null;
        return RepeatEffect.Restart;
    }

    // A followed repository may have disappeared, so that these files are all that is left of it.
    public override string? DescribeKeptFiles(StoredDownloadJob job, ModelDownloadFolder folder) =>
        job.IsFollowed && folder.ReadModel() is { } model
            ? $"{VerifiedFiles} of {Plural.Format(model.Files.Length, "file")} arrived in full, and the download is " +
                $"kept in '{folder.Files}'"
            : null;
}

/// <summary>The state of a <see cref="ThirdPartyTorrentJob"/>, whose revision is derived from its files.</summary>
internal class TorrentJobSource : JobSource
{
    public override StoredDownloadJob Complete(StoredDownloadJob job, AddModelResult added) =>
        job with { Revision = added.Commit.Revision };
}

/// <summary>The state of a <see cref="CataloguedTorrentJob"/>.</summary>
internal sealed class CataloguedTorrentSource : TorrentJobSource
{
    /// <summary>A user's command may name other seeders, so the attempt restarts with them.</summary>
    public override RepeatEffect Repeat(StoredDownloadJob job, DownloadPlan plan, Action<StoredDownloadJob> save) =>
        plan.Job is CataloguedTorrentJob { IsFollowed: false } ? RepeatEffect.PrepareAndRestart : RepeatEffect.None;
}

/// <summary>The state of a <see cref="FoundCommitJob"/>.</summary>
internal sealed class FoundCommitSource : JobSource
{
    /// <summary>The requested files that were found nowhere; null if there are none.</summary>
    public CommitShortfall? Shortfall { get; set; }

    /// <summary>Whether the job has waited for a holder since data last arrived, even if it is busy again.</summary>
    public bool HasWaitedForHolder { get; set; }

    /// <summary>Whether the owner has told the job not to wait for absent holders.</summary>
    public bool SkipsAbsentHolders { get; private set; }

    /// <summary>Takes the later command's search and licence. A waiting job searches at once.</summary>
    public override RepeatEffect Repeat(StoredDownloadJob job, DownloadPlan plan, Action<StoredDownloadJob> save)
    {
        if (plan.Job is not FoundCommitJob repeated) return RepeatEffect.None;
        var (current, isWaiting) = ((FoundCommitJob)job, HasWaitedForHolder);
        var licence = repeated.Licence.Length > 0 ? repeated.Licence : current.Licence;
        save(current with { Search = repeated.Search, Licence = licence });
        SkipsAbsentHolders |= isWaiting && repeated.Force;
        return isWaiting || current.Search is null ? RepeatEffect.Restart : RepeatEffect.None;
    }

    // The planned size was that of the files that the sources listed.
    public override StoredDownloadJob Complete(StoredDownloadJob job, AddModelResult added) =>
        job with { Revision = added.Commit.Revision, Bytes = added.Commit.Bytes, Problem = Shortfall?.Note ?? "" };
}
