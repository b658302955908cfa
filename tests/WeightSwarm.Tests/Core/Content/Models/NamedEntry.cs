using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>Catalogue entries of which only the names matter.</summary>
internal static class NamedEntry
{
    /// <param name="model">ORG/MODEL.</param>
    /// <param name="revision">Any text.</param>
    /// <param name="id">All bytes of both its info-hashes.</param>
    public static Entry Of(string model, string revision, byte id) => new()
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
