using System.Text.Json.Serialization;
using WeightSwarm.Node.Networking.HuggingFace;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>JSON serialisation for the files that let a job resume after a restart.</summary>
[JsonSerializable(typeof(StoredDownloadJob))]
[JsonSerializable(typeof(HuggingFaceModel))]
[JsonSerializable(typeof(SavedTorrentDownload))]
internal sealed partial class DownloadJobJsonContext : JsonSerializerContext;
