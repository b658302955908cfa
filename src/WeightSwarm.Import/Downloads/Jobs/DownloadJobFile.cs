using System.Text.Json;
using System.Text.Json.Serialization;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>The JSON format of a <see cref="StoredDownloadJob"/>, which released versions read and write too.</summary>
internal sealed record DownloadJobFile(
    int Number, string Model, string Revision, string Hub, string Licence, int Copies, bool Force, Guid Donation,
    long Bytes, long StartedMs, long EndedMs, string? Problem, string? Code, int Exit, ProxyEnvironmentVariables? Proxy,
    StoredHubLookup? Lookup,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] AddTrigger Trigger,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ModelId,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Anywhere,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] StoredCommitSearch? Search,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyCollection<string>? Include)
{
    public static DownloadJobFile From(StoredDownloadJob job) => new(
        job.Number, job.Model, job.Revision, job.Url, job.Licence, job.Copies, job.Force, job.Donation, job.Bytes,
        job.StartedMs, job.EndedMs, job.Problem, job.CodeName, job.Exit, (job as HubJob)?.Proxy,
        (job as HubLookupJob)?.Lookup, job.Trigger, (job as CataloguedTorrentJob)?.ModelId, job is FoundCommitJob,
        (job as FoundCommitJob)?.Search, job.Include);

    /// <exception cref="JsonException">A required field is missing.</exception>
    public StoredDownloadJob ToJob() => CreateKind() with
    {
        Number = Number,
        Model = Model,
        Revision = Revision,
        Licence = Licence,
        Copies = Copies,
        Force = Force,
        Include = Include,
        Trigger = Trigger,
        Donation = Donation,
        Bytes = Bytes,
        StartedMs = StartedMs,
        EndedMs = EndedMs,
        Problem = Problem ?? "",
        CodeName = Code ?? "",
        Exit = Exit,
    };

    private StoredDownloadJob CreateKind()
    {
        if (Hub is null || Model is null) throw new JsonException("it names no source or no model");
        if (Lookup is not null) return new HubLookupJob(Hub, Proxy, Lookup);
        if (Anywhere) return new FoundCommitJob(Hub) { Search = Search };
        if (ModelId is not null) return new CataloguedTorrentJob(Hub, ModelId);
        return MagnetLink.IsMagnetLink(Hub) ? new ThirdPartyTorrentJob(Hub) : new HubDownloadJob(Hub, Proxy);
    }
}
