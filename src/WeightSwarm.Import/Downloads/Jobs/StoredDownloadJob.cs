using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>Whether a download job has ended, and how.</summary>
internal enum JobOutcome
{
    /// <summary>The job has not ended. It may be waiting.</summary>
    Running,
    Succeeded,
    Failed,
}

/// <summary>
/// The part of a download job that is persisted. Never includes an access token or a password. Each kind of job is a
/// subtype that states its facts by overriding the virtual members, so that other classes need not test the kind.
/// </summary>
/// <param name="Url">The server's URL, or for a torrent a magnet link containing only one hash.</param>
public abstract record StoredDownloadJob(string Url)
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

    /// <summary>Patterns of files to keep although they look like secrets; null if there are none.</summary>
    internal IReadOnlyCollection<string>? Include { get; init; }

    /// <summary>What started the job.</summary>
    internal AddTrigger Trigger { get; init; }

    /// <summary>The id of the donated folder to download to; empty for the state folder.</summary>
    internal Guid Donation { get; init; }

    /// <summary>Total size of the files.</summary>
    public long Bytes { get; init; }

    /// <summary>Start time in Unix milliseconds.</summary>
    public long StartedMs { get; init; }

    /// <summary>End time in Unix milliseconds; 0 while the job is running.</summary>
    public long EndedMs { get; init; }

    /// <summary>The error of a failed job, or the files that any other did not find or leaves out.</summary>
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

    /// <summary>The commit or model id that a follow rule's listing has for this download.</summary>
    internal virtual string FollowCommit => Revision;

    /// <summary>Whether the job has a folder in a donation.</summary>
    internal virtual bool HasFolder => true;

    /// <summary>Whether the files come from a hub, where other nodes can fetch what does not fit here.</summary>
    internal virtual bool MayKeepPart => false;

    /// <summary>
    /// Whether the job takes one of the few download slots. A torrent does not: its peers may be offline for days,
    /// which would block other downloads.
    /// </summary>
    internal virtual bool TakesSlot => false;

    /// <summary>Whether the user can make the download smaller with <c>--files</c>.</summary>
    internal virtual bool CanSelectFiles => false;

    /// <summary>Whether the files stay when the job fails because no seeder sends anything.</summary>
    internal virtual bool KeepsFilesWithoutSeeder => false;

    /// <summary>Whether a later commit replaces the job, because a rule started it for a repository's head.</summary>
    internal virtual bool FollowsHead => false;

    /// <summary>Creates the job's state in memory. A hub's <paramref name="access"/> is null after a restart.</summary>
    internal abstract JobSource CreateSource(HubConnection? access);

    /// <summary>Returns the size of a download whose attempt asks for space for <paramref name="files"/>.</summary>
    internal virtual long CountBytes(IReadOnlyList<HubFile> files) => Bytes;

    /// <summary>Reads the hub's description that the job has saved in a donated folder; null if it has none.</summary>
    internal virtual HubModel? ReadHubModel(string donation) => null;

    /// <summary>Whether two jobs download the same model revision or torrent, regardless of the server.</summary>
    internal abstract bool IsSame(StoredDownloadJob other);

    /// <summary>Recreates the error of a failed job.</summary>
    internal CommandException GetError() => new(Code ?? ErrorCode.Failure, Problem);

    internal StoredDownloadJob WithError(CommandException error) =>
        this with { Problem = error.Message, CodeName = error.Code.ToName(), Exit = (int)error.ExitCode };

    internal StoredDownloadJob WithOptions(AddOptions options) => this with
    {
        Model = options.Name,
        Revision = options.Revision,
        Licence = options.Licence,
        Copies = options.Copies,
        Force = options.Force,
        Include = options.Include.Count > 0 ? [.. options.Include] : null,
        Trigger = options.Trigger,
    };

    internal virtual AddOptions GetOptions() => new()
    {
        Name = Model,
        Revision = Revision,
        Licence = Licence,
        Copies = Copies,
        Force = Force,
        Include = Include ?? [],
        Trigger = Trigger,
    };

    internal ModelName ParseName() => ModelName.Parse(Model, out var fault)
        ?? throw new CommandException(ErrorCode.BadJob, fault);

    /// <summary>Returns the job's download folder within a donated folder.</summary>
    internal ModelDownloadFolder GetDownloadFolder(string donation) =>
        ModelDownloadFolder.For(donation, ParseName(), FolderKey);
}

/// <summary>A job that contacts Hugging Face or a mirror, with the caller's proxy variables if it had any.</summary>
internal abstract record HubJob(string Url, ProxyEnvironmentVariables? Proxy) : StoredDownloadJob(Url)
{
    /// <summary>Returns the connection without the token and the proxy's password, which are never stored.</summary>
    protected HubConnection RestoreAccess() =>
        new(Url, Token: "", Proxy ?? ProxyEnvironmentVariables.None) { IsRestored = true };
}

/// <summary>Downloads the files of one commit.</summary>
internal sealed record HubDownloadJob(string Url, ProxyEnvironmentVariables? Proxy) : HubJob(Url, Proxy)
{
    internal override bool MayKeepPart => true;

    internal override bool TakesSlot => true;

    internal override bool FollowsHead => IsFollowed;

    internal override JobSource CreateSource(HubConnection? access) => new HubDownloadSource(access ?? RestoreAccess());

    internal override HubModel? ReadHubModel(string donation) => GetDownloadFolder(donation).ReadModel();

    internal override bool IsSame(StoredDownloadJob other) =>
        other is HubDownloadJob && Model == other.Model && Revision == other.Revision;
}

/// <summary>Waits out a rate limit to look a model up. It has no donated folder or size.</summary>
internal sealed record HubLookupJob(string Url, ProxyEnvironmentVariables? Proxy, StoredHubLookup Lookup)
    : HubJob(Url, Proxy)
{
    internal override bool HasFolder => false;

    internal override JobSource CreateSource(HubConnection? access) => new HubLookupSource(access ?? RestoreAccess());

    internal override bool IsSame(StoredDownloadJob other) => other is HubLookupJob job && Lookup.IsSame(job.Lookup);

    internal override AddOptions GetOptions() =>
        base.GetOptions() with { Revision = Lookup.Revision, Exclude = Lookup.Exclude ?? [] };

    /// <summary>Recreates the user's request after a restart, without its token.</summary>
    internal HubAddRequest ToRequest() => new(Lookup.Model, GetOptions())
    {
        Hub = Url,
        Files = Lookup.Files,
        Proxy = Proxy ?? ProxyEnvironmentVariables.None,
    };
}

/// <summary>A job that downloads by BitTorrent.</summary>
internal abstract record TorrentJob(string Url) : StoredDownloadJob(Url)
{
    internal override string FolderKey => Url[(Url.LastIndexOf(':') + 1)..];

    internal override bool IsSame(StoredDownloadJob other) =>
        other is TorrentJob && Model == other.Model && FolderKey == other.FolderKey;
}

/// <summary>Downloads any torrent, and adds its files as a new model.</summary>
internal sealed record ThirdPartyTorrentJob(string Url) : TorrentJob(Url)
{
    internal override JobSource CreateSource(HubConnection? access) => new TorrentJobSource();
}

/// <summary>Downloads a model that this or another network has catalogued, and keeps its id (in hex).</summary>
internal sealed record CataloguedTorrentJob(string Url, string ModelId) : TorrentJob(Url)
{
    internal override string FollowKey => ModelId;

    internal override string FollowCommit => ModelId;

    internal override JobSource CreateSource(HubConnection? access) => new CataloguedTorrentSource();
}

/// <summary>Collects a commit from the nodes of any network. Its URL is only the first copy found.</summary>
internal sealed record FoundCommitJob(string Url) : TorrentJob(Url)
{
    /// <summary>Null in a job of an older version, which has a <see cref="SavedFoundCommit"/> instead.</summary>
    public StoredCommitSearch? Search { get; init; }

    internal override string FolderKey => Search?.FolderKey ?? CreateFolderKey($"{Url} {Revision}");

    internal override bool CanSelectFiles => true;

    internal override bool KeepsFilesWithoutSeeder => true;

    internal override JobSource CreateSource(HubConnection? access) => new FoundCommitSource();

    // A found commit grows with each copy that has other files.
    internal override long CountBytes(IReadOnlyList<HubFile> files) => files.Sum(file => file.Bytes);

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
