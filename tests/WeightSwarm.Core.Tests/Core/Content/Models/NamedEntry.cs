using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>Creates catalogue entries for tests in which only the names matter.</summary>
internal static class NamedEntry
{
    /// <param name="model">The name, as ORG/MODEL.</param>
    /// <param name="revision">The revision; any text.</param>
    /// <param name="id">The byte that fills both info-hashes.</param>
    public static CatalogueEntry Create(string model, string revision, byte id) => new()
    {
        ModelId = new Hash256([.. Enumerable.Repeat(id, 32)]),
        Model = model,
        Revision = revision,
        InfoHashV1 = [.. Enumerable.Repeat(id, 20)],
        ManifestHash = default,
        MetainfoHash = default,
        MetainfoBytes = 1,
        PieceLength = 1 << 20,
        Pieces = 1,
        PiecesPerSlice = 1,
        Bytes = 1,
        Files = 1,
        Licence = "MIT",
        SliceLeaves = [1],
    };
}
