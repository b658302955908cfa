using System.Text.Json;
using System.Text.Json.Serialization;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// The file that ties a donated folder to one node. A folder without it is treated as unavailable, because it is an
/// empty mount point or belongs to someone else.
/// </summary>
public sealed record DonationMarkerFile(
    [property: JsonPropertyName("node")] string Node,
    [property: JsonPropertyName("donation")] Guid Donation,
    [property: JsonPropertyName("about")] string About)
{
    /// <summary>
    /// A counter that the database also stores. If the two differ, one of them was restored to an earlier state: see
    /// <see cref="BackupRollbackDetector"/>.
    /// </summary>
    [JsonPropertyName("generation")]
    public long Generation { get; init; }

    /// <summary>The folder's quota in bytes when the marker was last written; 0 if unknown.</summary>
    [JsonPropertyName("quota_bytes")]
    public long QuotaBytes { get; init; }

    /// <summary>
    /// Whether files that span several slices are split into one file per slice because the volume has no sparse files.
    /// Stored in the marker so that it still applies when the folder is copied elsewhere.
    /// </summary>
    [JsonPropertyName("cut_files")]
    public bool CutFiles { get; init; }

    /// <summary>Whether the folder was being emptied, by its owner's order or after a disk failure.</summary>
    [JsonPropertyName("retiring")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHandingOver { get; init; }

    internal const string FileName = ".weightswarm-donation";

    private const int MaxBytes = 4096;
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    internal static DonationMarkerFile Create(NodeId node, Guid donation) => new(
        node.ToString(), donation,
        "This folder is donated to WeightSwarm. The daemon uses models/, trash/ and quarantine/ in it. " +
        "README-WeightSwarm.txt explains how to recover the models.");

    /// <summary>Returns the path of a folder's marker file, which need not exist.</summary>
    public static string GetPath(string folder) => Path.Combine(folder, FileName);

    /// <summary>Reads a folder's marker; null if there is none.</summary>
    /// <exception cref="InvalidDataException">The marker exists but cannot be read.</exception>
    internal static DonationMarkerFile? Read(string folder)
    {
        var path = GetPath(folder);
        try
        {
            if (DiskFiles.ReadMetadata(path) is not { } file) return null;
            if (file.Kind != FileKind.File || file.Bytes > MaxBytes)
                throw new InvalidDataException($"{path} is not a marker file written by WeightSwarm");
            return JsonSerializer.Deserialize(
                DiskFiles.ReadAllBytes(path), DonationMarkerJsonContext.Default.DonationMarkerFile)
                ?? throw new InvalidDataException($"{path} is empty");
        }
        catch (Exception e) when (e is JsonException
            || (Disk.IsError(e) && Disk.Classify(e) != DiskError.NotResponding))
        {
            throw new InvalidDataException($"{path} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Reads a folder's marker; null if there is none or it cannot be read.</summary>
    internal static DonationMarkerFile? TryRead(string folder)
    {
        try
        {
            return Read(folder);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    internal void Write(string folder) => DiskFiles.WriteAtomically(
        GetPath(folder),
        JsonSerializer.SerializeToUtf8Bytes(this, DonationMarkerJsonContext.Default.DonationMarkerFile),
        Mode0640, replace: true);
}

/// <summary>JSON serialiser context for marker files, which are indented because owners may open them.</summary>
[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(DonationMarkerFile))]
internal sealed partial class DonationMarkerJsonContext : JsonSerializerContext;
