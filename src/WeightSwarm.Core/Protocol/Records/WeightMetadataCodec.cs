using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Converts and validates the metadata in a catalogue entry that describes the model's weights.</summary>
internal static class WeightMetadataCodec
{
    private const ulong MaxCount = 1UL << 60;
    private const int MaxHazards = 8;
    private const int MaxHazardLength = 32;
    private const int MaxDtypeLength = 16;
    private const int MaxShards = 1 << 24;

    public static ModelWeightMetadata Map(V1.Facts body) => new()
    {
        Parameters = (long)body.Parameters,
        Dtypes = [.. body.Dtypes.Select(d => new TensorDtypeCount(d.Dtype, (long)d.Parameters, (long)d.Bytes))],
        Architecture = body.Architecture,
        ShardsPresent = (int)body.ShardsPresent,
        ShardsExpected = (int)body.ShardsExpected,
        BrokenFiles = (int)body.BrokenFiles,
        Missing = ModelWeightMetadata.LimitMissing(body.Missing),
        Hazards = [.. body.Hazards],
        Related = RelatedModels.Create(body.Needed.Select(MapNeeded), body.MadeFrom),
    };

    public static V1.Facts Map(ModelWeightMetadata metadata) => new()
    {
        Parameters = (ulong)metadata.Parameters,
        Dtypes = { metadata.Dtypes.Select(Map) },
        Architecture = metadata.Architecture,
        ShardsPresent = (uint)metadata.ShardsPresent,
        ShardsExpected = (uint)metadata.ShardsExpected,
        BrokenFiles = (uint)metadata.BrokenFiles,
        Missing = { metadata.Missing },
        Hazards = { metadata.Hazards },
        Needed = { metadata.Related.Required.Select(MapNeeded) },
        MadeFrom = { metadata.Related.DerivedFrom },
    };

    public static RequiredModel MapNeeded(V1.NeededModel body) =>
        new(body.Model, [.. body.Parts]) { Revision = body.Revision };

    public static V1.NeededModel MapNeeded(RequiredModel needed) =>
        new() { Model = needed.Model, Parts = { needed.Parts }, Revision = needed.Revision };

    private static V1.DtypeCount Map(TensorDtypeCount count) =>
        new() { Dtype = count.Dtype, Parameters = (ulong)count.Parameters, Bytes = (ulong)count.Bytes };

    public static bool IsValid(V1.Facts body) =>
        body.Parameters <= MaxCount && body.Architecture.Length <= ModelWeightMetadata.MaxArchitectureLength &&
        body.Architecture.All(c => c is > ' ' and < '\x7F') &&
        body.Dtypes.Count <= ModelWeightMetadata.MaxDtypes && body.Dtypes.All(IsValid) &&
        body.ShardsPresent <= body.ShardsExpected && body.ShardsExpected <= MaxShards &&
        body.BrokenFiles <= MaxShards &&
        body.Hazards.Count <= MaxHazards && body.Hazards.All(IsLabel);

    private static bool IsValid(V1.DtypeCount body) =>
        body.Dtype.Length is > 0 and <= MaxDtypeLength &&
        body.Dtype.All(c => char.IsAsciiLetterOrDigit(c) || c == '_') &&
        body.Parameters <= MaxCount && body.Bytes <= MaxCount;

    private static bool IsLabel(string text) =>
        text.Length is > 0 and <= MaxHazardLength && text.All(c => char.IsAsciiLetterLower(c) || c == '-');
}
