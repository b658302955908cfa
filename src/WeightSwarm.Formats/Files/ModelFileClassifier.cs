using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;
using static WeightSwarm.Core.Content.Weights.ModelFileNames;

namespace WeightSwarm.Formats.Files;

/// <summary>Classifies files by their leading bytes where possible, otherwise by name.</summary>
public static class ModelFileClassifier
{
    /// <summary>
    /// Determines a file's kind from its relative path and its first <see cref="FileTypeSniffer.HeadBytes"/> bytes, or
    /// all if it is shorter. Pass no bytes to classify by name alone.
    /// </summary>
    public static ModelFileKind Classify(string path, ReadOnlySpan<byte> head)
    {
        var joinedPath = SplitFilePartName.Parse(path)?.OriginalPath ?? path;
        var kindByName = ClassifyByName(joinedPath);
        // For these kinds, the parser reports content that does not match the name.
        if (head.IsEmpty || kindByName is ModelFileKind.Safetensors or ModelFileKind.Gguf or ModelFileKind.ShardIndex
            or ModelFileKind.Config
            or ModelFileKind.Onnx) return kindByName;
        if (FileTypeSniffer.DetectKind(head, IsPickleExtension(GetExtension(joinedPath))) is { } kind) return kind;
        // Flax's msgpack files have no signature.
        if (kindByName is ModelFileKind.PossiblePickle || GetExtension(joinedPath) == ".msgpack") return kindByName;
        if (!FileTypeSniffer.IsHarmless(joinedPath, head)) return ModelFileKind.Unknown;
        return kindByName is ModelFileKind.OtherWeights ? kindByName : ModelFileKind.Other;
    }

    /// <summary>Whether a zip archive's name shows that it was not written by a machine learning framework.</summary>
    public static bool IsForeignArchive(string path) => !IsPickledName(path) && GetExtension(path).Length > 0;

    /// <summary>
    /// Whether a file that is named like binary weights contains text instead. Names that text files also use (.pt and
    /// most .bin names) never match. Takes the relative path and the first <see cref="FileTypeSniffer.HeadBytes"/>
    /// bytes, or the whole file if shorter.
    /// </summary>
    public static bool IsTextInWeightsFile(string path, ReadOnlySpan<byte> head)
    {
        if (head.IsEmpty || !PlainTextDetector.IsTextInAnyEncoding(head)) return false;
        var name = ModelPath.GetFileName(path).ToLowerInvariant();
        return GetExtension(name) is ".ckpt" or ".pth" or ".h5" or ".pdparams" or ".msgpack" or ".tflite"
            || (GetExtension(name) == ".bin" && (name.StartsWith("model", StringComparison.Ordinal)
                || name.Contains("pytorch_model", StringComparison.Ordinal)
                || name.StartsWith("adapter_model", StringComparison.Ordinal)));
    }
}
