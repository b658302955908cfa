using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Where a model lies in a donation while it is downloaded: the files, the list of what they will be, and which parts
/// of them are here. Its name tells the model, so that a later download of the same goes on with it, whoever began it.
/// </summary>
/// <param name="Path">Absolute.</param>
internal sealed record DownloadFolder(string Path)
{
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    /// <summary>The model's files, and nothing else.</summary>
    public string Files => System.IO.Path.Combine(Path, "files");

    /// <summary>See <see cref="RangeLog"/>.</summary>
    public string Ranges => System.IO.Path.Combine(Path, "ranges");

    /// <summary>Where git works for a while.</summary>
    public string Git => System.IO.Path.Combine(Path, "git");

    private string List => System.IO.Path.Combine(Path, "list.json");

    /// <summary>That of one revision of a model, or of a torrent.</summary>
    public static DownloadFolder In(string donation, ModelName name, string revision) => new(System.IO.Path.Combine(
        DonationFolder.Models(donation), $"{name.Organisation}--{name.Model}@{revision}"));

    /// <summary>Bytes that the files take on their disk.</summary>
    public long BlockBytes() => !Directory.Exists(Files) ? 0
        : Directory.EnumerateFiles(Files, "*", SearchOption.AllDirectories)
            .Sum(file => FileFacts.Of(file)?.BlockBytes ?? 0);

    /// <summary>Makes it, or takes it up; one that was made for other files is emptied.</summary>
    /// <exception cref="IOException">The disk refuses.</exception>
    public void Prepare(HubModel model)
    {
        var list = JsonSerializer.SerializeToUtf8Bytes(model, JobJson.Default.HubModel);
        var isBegun = Directory.Exists(Files) && File.Exists(List);
        if (isBegun && File.ReadAllBytes(List).AsSpan().SequenceEqual(list)) return;
        Delete();
        Directory.CreateDirectory(Files);
        AtomicFile.Write(List, list, Mode0640, replace: true);
    }

    /// <summary>The same where its name tells the files for certain: whatever is there is kept.</summary>
    /// <exception cref="IOException">The disk refuses.</exception>
    public void Keep(TorrentList torrent)
    {
        Directory.CreateDirectory(Files);
        var list = JsonSerializer.SerializeToUtf8Bytes(torrent, JobJson.Default.TorrentList);
        AtomicFile.Write(List, list, Mode0640, replace: true);
    }

    /// <summary>What is being downloaded from a hub; null where nothing is, or it cannot be read.</summary>
    public HubModel? ReadModel() => Read(JobJson.Default.HubModel);

    /// <summary>The same of a torrent.</summary>
    public TorrentList? ReadTorrent() => Read(JobJson.Default.TorrentList);

    private T? Read<T>(JsonTypeInfo<T> form) where T : class
    {
        try
        {
            return File.Exists(List) ? JsonSerializer.Deserialize(File.ReadAllBytes(List), form) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Everything in it goes.</summary>
    public void Delete()
    {
        if (Directory.Exists(Path)) Directory.Delete(Path, recursive: true);
    }
}
