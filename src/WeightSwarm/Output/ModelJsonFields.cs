using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Writes the JSON fields of a model, shared by several commands.</summary>
internal static class ModelJsonFields
{
    public static void Write(Utf8JsonWriter writer, ModelInfo model)
    {
        writer.WriteString("name", model.Name);
        writer.WriteString("revision", model.Revision);
        writer.WriteString("info_hash_v1", model.InfoHashV1);
        writer.WriteString("info_hash_v2", model.InfoHashV2);
        writer.WriteNumber("bytes", model.Bytes);
        writer.WriteNumber("files", model.Files);
        writer.WriteNumber("slices", model.Slices);
        writer.WriteNumber("piece_length", model.PieceLength);
        writer.WriteNumber("pieces_per_slice", model.PiecesPerSlice);
        writer.WriteOptional("licence", model.Licence);
        writer.WriteOptional("source", model.Source);
        writer.WriteOptional("origin", model.Origin);
        writer.WriteNumber("target_copies", model.TargetCopies);
        writer.WriteString("state", model.State);
        writer.WriteNumber("slices_held", model.SlicesHeld);
        writer.WriteNumber("bytes_held", model.BytesHeld);
        writer.WriteBoolean("in_place", model.InPlace);
        if (model.Pinned) writer.WriteBoolean("pinned", true);
        writer.WriteTime("added_at", model.AddedMs);
        MissingFilesFormatter.Write(writer, model.Missing);
        writer.WriteOptional("extent", model.Extent);
    }

    public static void WriteFile(Utf8JsonWriter writer, V1.FileInfo file)
    {
        writer.WriteString("path", file.Path);
        writer.WriteNumber("bytes", file.Bytes);
        writer.WriteOptional("sha256", file.Sha256);
    }

    public static void WriteObject(Utf8JsonWriter writer, ModelInfo model) => writer.WriteObject("model", model, Write);
}
