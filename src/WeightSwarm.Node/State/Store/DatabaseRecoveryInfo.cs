using System.Text.Json.Serialization;

namespace WeightSwarm.Node.State.Store;

/// <summary>Details of a recovery from database corruption. Immutable.</summary>
/// <param name="AtMs">Unix milliseconds.</param>
/// <param name="Detail">A description of the corruption.</param>
/// <param name="Aside">The path that the corrupt file was moved to.</param>
/// <param name="CopyMs">The time of the restored backup, Unix milliseconds; null if there was none and the data was
/// salvaged from the corrupt file.</param>
internal sealed record DatabaseRecoveryInfo(long AtMs, string Detail, string Aside, long? CopyMs);

[JsonSerializable(typeof(DatabaseRecoveryInfo))]
internal sealed partial class DatabaseRecoveryJsonContext : JsonSerializerContext;
