using System.Text.Json.Serialization;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// The persisted state of a download job. Never includes an access token or a password. The JSON names are the file
/// format of released versions.
/// </summary>
/// <param name="Number">The number that users refer to it by, starting at 1.</param>
/// <param name="Model">ORG/MODEL.</param>
/// <param name="Revision">The revision to catalogue; for a torrent, may be empty to derive it from the content.</param>
/// <param name="Source">The server's URL, or for a torrent a magnet link containing only one hash.</param>
/// <param name="Licence">SPDX identifier.</param>
/// <param name="Copies">Target number of replicas; 0 uses the network's default.</param>
/// <param name="Force">Whether to accept structurally broken weight files.</param>
/// <param name="Donation">The id of the donated folder to download to.</param>
/// <param name="Bytes">Total size of the files.</param>
/// <param name="StartedMs">Start time in Unix milliseconds.</param>
internal sealed record StoredDownloadJob(
    int Number, string Model, string Revision, [property: JsonPropertyName("Hub")] string Source, string Licence,
    int Copies, bool Force, Guid Donation, long Bytes, long StartedMs)
{
    /// <summary>End time in Unix milliseconds; 0 while the job is running.</summary>
    public long EndedMs { get; init; }

    /// <summary>The error message; empty unless the job failed.</summary>
    public string Problem { get; init; } = "";

    /// <summary>The stable error code, for scripts.</summary>
    public string Code { get; init; } = "";

    /// <summary>The exit code; 0 unless the job failed.</summary>
    public int Exit { get; init; }

    /// <summary>The <c>add</c> command's proxy environment variables, without credentials; null if none.</summary>
    public ProxyEnvironmentVariables? Proxy { get; init; }

    /// <summary>
    /// The <c>add</c> command's arguments if this job only looks up metadata; null for a download. A lookup job has no
    /// donated folder or size, and its model and revision are as the user typed them.
    /// </summary>
    public StoredHuggingFaceLookup? Lookup { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public AddTrigger Trigger { get; init; }

    /// <summary>The id, in hex, of a model that this or another network has catalogued; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ModelId { get; init; }

    /// <summary>The id or name under which follow rules track the job.</summary>
    [JsonIgnore]
    public string FollowKey => ModelId ?? Model;

    /// <summary>Whether a <c>follow</c> rule started the job.</summary>
    [JsonIgnore]
    public bool IsFollowed => Trigger != AddTrigger.Command;

    [JsonIgnore]
    public bool IsTorrent => MagnetLink.IsMagnetLink(Source);

    // Identifies the download: the revision, or for a torrent the hash at the end of its link.
    private string Key => IsTorrent ? Source[(Source.LastIndexOf(':') + 1)..] : Revision;

    /// <summary>Creates a job that has no number, donated folder or start time yet.</summary>
    public static StoredDownloadJob Create(AddOptions options, HuggingFaceConnection access, long bytes) =>
        new StoredDownloadJob(
            0, options.Name, options.Revision, access.Hub, options.Licence, options.Copies, options.Force, Guid.Empty,
            bytes, 0)
        {
            Trigger = options.Trigger,
        }.WithAccess(access);

    public AddOptions GetOptions() => new()
    {
        Name = Model,
        Revision = Lookup?.Revision ?? Revision,
        Licence = Licence,
        Copies = Copies,
        Force = Force,
        Trigger = Trigger,
        Exclude = Lookup?.Exclude ?? [],
    };

    public ModelName ParseName() => ModelName.Parse(Model, out var fault)
        ?? throw new CommandException(CommandExitCode.Failure, "bad-job", fault);

    /// <summary>Returns the job's download folder within a donated folder.</summary>
    public ModelDownloadFolder GetDownloadFolder(string donation) =>
        ModelDownloadFolder.For(donation, ParseName(), Key);

    /// <summary>Whether two jobs download the same model revision or torrent, regardless of the server.</summary>
    public bool IsSame(StoredDownloadJob other) =>
        Lookup is null && other.Lookup is null && Model == other.Model && IsTorrent == other.IsTorrent
            && Key == other.Key;

    /// <summary>Returns a copy with the given download server and proxy, but without their credentials.</summary>
    public StoredDownloadJob WithAccess(HuggingFaceConnection access) => this with
    {
        Source = access.Hub,
        Proxy = access.Proxy == ProxyEnvironmentVariables.None ? null : access.Proxy.WithoutCredentials(),
    };
}

/// <summary>The saved arguments of an <c>add</c> whose metadata lookup is delayed by the server's rate limit.</summary>
/// <param name="Model">The name or URL as the user wrote it.</param>
/// <param name="Revision">The value of <c>--revision</c>; may be empty.</param>
/// <param name="Files">Patterns of the files to download; empty for all files.</param>
internal sealed record StoredHuggingFaceLookup(string Model, string Revision, IReadOnlyList<string> Files)
{
    /// <summary>Patterns of files to leave out; null in a job that an older version saved.</summary>
    public IReadOnlyList<string>? Exclude { get; init; }

    public static StoredHuggingFaceLookup Create(HuggingFaceAddRequest request) =>
        new(request.Model, request.Options.Revision, [.. request.Files]) { Exclude = [.. request.Options.Exclude] };

    public bool IsSame(StoredHuggingFaceLookup? other) =>
        other is not null && Model == other.Model && Revision == other.Revision && Files.SequenceEqual(other.Files)
        && (Exclude ?? []).SequenceEqual(other.Exclude ?? []);
}
