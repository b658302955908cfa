using System.Text.Json;
using System.Text.Json.Serialization;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// The file that ties a donated folder to one node. A folder without it is an empty mount point, or not ours: it is
/// away.
/// </summary>
internal sealed record DonationMarker(
    [property: JsonPropertyName("node")] string Node,
    [property: JsonPropertyName("donation")] Guid Donation,
    [property: JsonPropertyName("about")] string About)
{
    /// <summary>
    /// Grows with every run, and before anything that was verified is deleted. A store with a smaller number is an old
    /// copy, put back: what it says of this folder may be over.
    /// </summary>
    [JsonPropertyName("generation")]
    public long Generation { get; init; }

    /// <summary>What the folder was donated with, bytes, at the last start; 0 where it is not known.</summary>
    [JsonPropertyName("quota_bytes")]
    public long QuotaBytes { get; init; }

    /// <summary>
    /// Files that belong to several slices are cut in this folder, because its volume gives every file all of its
    /// length at once. Said here, so that it is true of the folder wherever it is copied to.
    /// </summary>
    [JsonPropertyName("cut_files")]
    public bool CutFiles { get; init; }

    internal const string FileName = ".weightswarm-donation";

    private const int LargestBytes = 4096;
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    internal static DonationMarker For(NodeId node, Guid donation) => new(
        node.ToString(), donation,
        "This folder is donated to WeightSwarm. The daemon uses models/, trash/ and quarantine/ in it. " +
        "README-WeightSwarm.txt explains how to recover the models.");

    internal static string PathIn(string folder) => Path.Combine(folder, FileName);

    /// <summary>The folder's marker; null when there is none.</summary>
    /// <exception cref="InvalidDataException">There is one that cannot be read; the message says why.</exception>
    internal static DonationMarker? Read(string folder)
    {
        var path = PathIn(folder);
        try
        {
            if (FileFacts.Of(path) is not { } facts) return null;
            if (facts.Kind != FileKind.File || facts.Bytes > LargestBytes)
                throw new InvalidDataException($"{path} is not a marker file");
            return JsonSerializer.Deserialize(File.ReadAllBytes(path), MarkerJson.Default.DonationMarker)
                ?? throw new InvalidDataException($"{path} is empty");
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"{path} cannot be read: {e.Message}", e);
        }
    }

    internal void Write(string folder) => AtomicFile.Write(
        PathIn(folder), JsonSerializer.SerializeToUtf8Bytes(this, MarkerJson.Default.DonationMarker), Mode0640,
        replace: true);
}

/// <summary>The JSON of a marker; indented, since owners come across the file.</summary>
[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(DonationMarker))]
internal sealed partial class MarkerJson : JsonSerializerContext;
