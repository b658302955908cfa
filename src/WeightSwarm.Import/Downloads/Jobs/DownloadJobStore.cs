using System.Text.Json;
using System.Text.Json.Serialization;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>Persists model download jobs across daemon restarts, one file per job.</summary>
public sealed partial class DownloadJobStore(StateFolder state, ILogger<DownloadJobStore> log)
{
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private readonly string _folder = Path.Combine(state.FolderPath, "jobs");

    /// <summary>Lists all jobs, oldest first.</summary>
    internal IReadOnlyList<StoredDownloadJob> List()
    {
        if (!Directory.Exists(_folder)) return [];
        var jobs = new List<StoredDownloadJob>();
        foreach (var path in Directory.EnumerateFiles(_folder, "*.json"))
        {
            try
            {
                if (JsonSerializer.Deserialize(
                    File.ReadAllBytes(path), DownloadJobJsonContext.Default.DownloadJobFile) is { } file)
                    jobs.Add(file.ToJob());
            }
            catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
            {
                LogUnreadable(path, e.Message);
            }
        }
        return [.. jobs.OrderBy(job => job.Number)];
    }

    /// <summary>Saves a job; it is on disk on return.</summary>
    internal void Save(StoredDownloadJob job)
    {
        Directory.CreateDirectory(_folder);
        var json = JsonSerializer.SerializeToUtf8Bytes(
            DownloadJobFile.From(job), DownloadJobJsonContext.Default.DownloadJobFile);
        AtomicFile.Write(GetPath(job.Number), json, Mode0640, replace: true);
    }

    internal void Remove(int number) => ScratchFiles.Delete(GetPath(number));

    private string GetPath(int number) =>
        Path.Combine(_folder, number.ToString(CultureInfo.InvariantCulture) + ".json");

    [LoggerMessage(2300, LogLevel.Warning, "Ignoring the unreadable download job in {Path}: {Problem}")]
    private partial void LogUnreadable(string path, string problem);
}

/// <summary>JSON serialisation for the files that let a job resume after a restart.</summary>
[JsonSerializable(typeof(DownloadJobFile))]
[JsonSerializable(typeof(HubModel))]
[JsonSerializable(typeof(SavedTorrentDownload))]
internal sealed partial class DownloadJobJsonContext : JsonSerializerContext;
