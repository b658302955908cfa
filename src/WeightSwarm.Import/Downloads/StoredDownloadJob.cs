using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>Whether a download job has ended, and how.</summary>
internal enum JobOutcome
{
    /// <summary>The job has not ended. It may be waiting.</summary>
    Running,
    Succeeded,
    Failed,
}

/// <summary>What every kind of download job persists. Never includes an access token or a password.</summary>
/// <param name="Source">The server's URL, or for a torrent a magnet link containing only one hash.</param>
public abstract record StoredDownloadJob(string Source)
{
    /// <summary>The number that users refer to the job by, starting at 1.</summary>
    public int Number { get; init; }

    /// <summary>ORG/MODEL.</summary>
    public string Model { get; init; } = "";

    /// <summary>The revision to catalogue; for a torrent, may be empty to derive it from the content.</summary>
    public string Revision { get; init; } = "";

    /// <summary>SPDX identifier.</summary>
    internal string Licence { get; init; } = "";

    /// <summary>Target number of replicas; 0 uses the network's default.</summary>
    public int Copies { get; init; }

    /// <summary>Whether to accept structurally broken weight files.</summary>
    internal bool Force { get; init; }

    /// <summary>What started the job.</summary>
    internal AddTrigger Trigger { get; init; }

    /// <summary>The id of the donated folder to download to.</summary>
    internal Guid Donation { get; init; }

    /// <summary>Total size of the files.</summary>
    public long Bytes { get; init; }

    /// <summary>Start time in Unix milliseconds.</summary>
    public long StartedMs { get; init; }

    /// <summary>End time in Unix milliseconds; 0 while the job is running.</summary>
    public long EndedMs { get; init; }

    /// <summary>The error of a failed job, or the files that a successful one did not find.</summary>
    public string Problem { get; init; } = "";

    /// <summary>The stable error code, for scripts.</summary>
    public string CodeName { get; init; } = "";

    /// <summary>The error code; null unless the job failed with one that this version knows.</summary>
    internal ErrorCode? Code => EnumNames.Parse<ErrorCode>(CodeName);

    /// <summary>The exit code; 0 unless the job failed.</summary>
    public int Exit { get; init; }

    internal JobOutcome Outcome => this switch
    {
        { EndedMs: 0 } => JobOutcome.Running,
        { Exit: 0 } => JobOutcome.Succeeded,
        _ => JobOutcome.Failed,
    };

    internal bool IsFinished => Outcome != JobOutcome.Running;

    /// <summary>Whether a <c>follow</c> rule started the job.</summary>
    internal bool IsFollowed => Trigger != AddTrigger.Command;

    /// <summary>The id or name under which follow rules track the job.</summary>
    internal virtual string FollowKey => Model;

    /// <summary>Distinguishes the download's folder from others of the same model.</summary>
    internal virtual string FolderKey => Revision;

    /// <summary>Whether two jobs download the same model revision or torrent, regardless of the server.</summary>
    internal abstract bool IsSame(StoredDownloadJob other);

    /// <summary>Recreates the error of a failed job.</summary>
    internal CommandException GetError() => new((ExitCode)Exit, Code ?? ErrorCode.Failure, Problem);

    internal StoredDownloadJob WithError(CommandException error) =>
        this with { Problem = error.Message, CodeName = error.Code.ToName(), Exit = (int)error.ExitCode };

    internal StoredDownloadJob WithOptions(AddOptions options) => this with
    {
        Model = options.Name,
        Revision = options.Revision,
        Licence = options.Licence,
        Copies = options.Copies,
        Force = options.Force,
        Trigger = options.Trigger,
    };

    internal virtual AddOptions GetOptions() => new()
    {
        Name = Model,
        Revision = Revision,
        Licence = Licence,
        Copies = Copies,
        Force = Force,
        Trigger = Trigger,
    };

    internal ModelName ParseName() => ModelName.Parse(Model, out var fault)
        ?? throw new CommandException(ErrorCode.BadJob, fault);

    /// <summary>Returns the job's download folder within a donated folder.</summary>
    internal ModelDownloadFolder GetDownloadFolder(string donation) =>
        ModelDownloadFolder.For(donation, ParseName(), FolderKey);
}

/// <summary>A job that contacts Hugging Face or a mirror, with the caller's proxy variables if it had any.</summary>
internal abstract record HubJob(string Source, ProxyEnvironmentVariables? Proxy) : StoredDownloadJob(Source);

/// <summary>Downloads the files of one commit.</summary>
internal sealed record HubDownloadJob(string Source, ProxyEnvironmentVariables? Proxy) : HubJob(Source, Proxy)
{
    internal override bool IsSame(StoredDownloadJob other) =>
        other is HubDownloadJob && Model == other.Model && Revision == other.Revision;
}

/// <summary>Waits out a rate limit to look a model up. It has no donated folder or size.</summary>
internal sealed record HubLookupJob(string Source, ProxyEnvironmentVariables? Proxy, StoredHubLookup Lookup)
    : HubJob(Source, Proxy)
{
    internal override bool IsSame(StoredDownloadJob other) => other is HubLookupJob job && Lookup.IsSame(job.Lookup);

    internal override AddOptions GetOptions() =>
        base.GetOptions() with { Revision = Lookup.Revision, Exclude = Lookup.Exclude ?? [] };
}

/// <summary>A job that downloads by BitTorrent.</summary>
internal abstract record TorrentJob(string Source) : StoredDownloadJob(Source)
{
    internal override string FolderKey => Source[(Source.LastIndexOf(':') + 1)..];

    internal override bool IsSame(StoredDownloadJob other) =>
        other is TorrentJob && Model == other.Model && FolderKey == other.FolderKey;
}

/// <summary>Downloads any torrent, and adds its files as a new model.</summary>
internal sealed record ThirdPartyTorrentJob(string Source) : TorrentJob(Source);

/// <summary>Downloads a model that this or another network has catalogued, and keeps its id (in hex).</summary>
internal sealed record CataloguedTorrentJob(string Source, string ModelId) : TorrentJob(Source)
{
    internal override string FollowKey => ModelId;
}

/// <summary>Collects a commit from the nodes of any network. Its source is only the first copy found.</summary>
internal sealed record FoundCommitJob(string Source) : TorrentJob(Source)
{
    /// <summary>Null in a job of an older version, which has a <see cref="SavedFoundCommit"/> instead.</summary>
    public StoredCommitSearch? Search { get; init; }

    internal override string FolderKey => Search?.FolderKey ?? CreateFolderKey($"{Source} {Revision}");

    internal static string CreateFolderKey(string text) => $"{Hash256.Compute(Encoding.UTF8.GetBytes(text))}"[..40];
}

/// <summary>The saved arguments of an <c>add --anywhere</c>.</summary>
/// <param name="Repository">ORG/MODEL or datasets/ORG/NAME.</param>
/// <param name="Files">The sorted patterns of the files to add; empty for all files.</param>
/// <param name="FolderKey">Stored, because the job may continue in the folder of an older version's job.</param>
internal sealed record StoredCommitSearch(string Repository, IReadOnlyList<string> Files, string FolderKey)
{
    public static StoredCommitSearch Create(NameQuery query)
    {
        var files = query.Globs.Select(glob => glob.Pattern).Distinct().Order(StringComparer.Ordinal).ToArray();
        return new(query.Repository, files, FoundCommitJob.CreateFolderKey(query.Commit + string.Join('\n', files)));
    }

    public NameQuery ToQuery(string revision) => new(Repository, GitCommitProofVerifier.GetCommitId(revision) ?? "")
    {
        Globs = [.. Files.Select(pattern => new FileGlob(pattern))],
    };
}

/// <summary>The saved arguments of an <c>add</c> whose metadata lookup is delayed by the server's rate limit.</summary>
/// <param name="Model">The name or URL as the user wrote it.</param>
/// <param name="Revision">The value of <c>--revision</c>; may be empty.</param>
/// <param name="Files">Patterns of the files to download; empty for all files.</param>
internal sealed record StoredHubLookup(string Model, string Revision, IReadOnlyList<string> Files)
{
    /// <summary>Patterns of files to leave out; null in a job that an older version saved.</summary>
    public IReadOnlyList<string>? Exclude { get; init; }

    public static StoredHubLookup Create(HubAddRequest request) =>
        new(request.Model, request.Options.Revision, [.. request.Files]) { Exclude = [.. request.Options.Exclude] };

    public bool IsSame(StoredHubLookup other) =>
        Model == other.Model && Revision == other.Revision && Files.SequenceEqual(other.Files)
        && (Exclude ?? []).SequenceEqual(other.Exclude ?? []);
}
