using System.Text.Json.Serialization;

namespace WeightSwarm.Node.State.Store;

/// <summary>How this node came to its database after the one before was damaged. Immutable.</summary>
/// <param name="AtMs">Unix milliseconds.</param>
/// <param name="Detail">What was wrong, in words.</param>
/// <param name="Aside">Where the damaged file lies now.</param>
/// <param name="CopyMs">When the copy was made that it went on from, Unix milliseconds; null when there was none, and
/// it goes on with what could be read of the damaged file.</param>
internal sealed record StoreRescue(long AtMs, string Detail, string Aside, long? CopyMs);

/// <summary>The JSON in which the database keeps it.</summary>
[JsonSerializable(typeof(StoreRescue))]
internal sealed partial class RescueJson : JsonSerializerContext;
