using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>
/// Inspects one file of a model, or one archive member: its name, its first bytes and its header, if any. The path is
/// relative to the model or archive, <c>packing</c> tells how parameters are packed into tensors, and <c>depth</c> is
/// the archive nesting depth. Cancellation is checked after each chunk.
/// </summary>
internal sealed class ModelFileInspector(
    string path, FileRangeReader bytes, QuantisationConfig packing, int depth, CancellationToken cancellation)
{
    private const long KerasSearchBytes = 1 << 20;
    private const int MaxArchiveDepth = 3;
    // Data that parses as a pickle for this long is reported as dangerous without reading further. Skipped values do
    // not count, because raw numbers often resemble the length of a large one.
    private const long MaxGuessedBytes = 64 << 20;

    private readonly List<FileSafetyWarning> _hazards = [];

    public FileInspectionResult Inspect()
    {
        var head = bytes.Read(0, FileTypeSniffer.HeadBytes);
        var kind = ModelFileClassifier.Classify(path, head);
        DetectCode(head);
        var finding = DescribePlaceholder(kind, head) is { } placeholder
            ? CreateErrorResult(FormatError.ForFile(path, placeholder)) : InspectFormat(kind, head);
        return finding with
        {
            Path = path,
            Bytes = bytes.Length,
            Kind = kind,
            Listed = kind != ModelFileKind.Other || !ChecksumListParser.IsList(path) ? []
                : [.. ChecksumListParser.Parse(path, bytes.Read(0, ChecksumListParser.MaxBytes)).Select(l => l.Path)],
            Hazards = [.. _hazards, .. finding.Hazards],
        };
    }

    private FileInspectionResult InspectFormat(ModelFileKind kind, ReadOnlySpan<byte> head)
    {
        switch (kind)
        {
            case ModelFileKind.Safetensors: return InspectSafetensors();
            case ModelFileKind.Gguf: return InspectGguf();
            case ModelFileKind.Onnx: return FileTypeSniffer.IsOrt(head) ? CreateResult() : InspectOnnx();
            case ModelFileKind.ShardIndex: return InspectShardIndex();
            case ModelFileKind.Config: return InspectConfig();
            case ModelFileKind.Hdf5: return InspectHdf5(head);
            case ModelFileKind.Archive: return InspectArchive();
            case ModelFileKind.Pickle or ModelFileKind.PossiblePickle: return InspectPickle(kind, head);
            case ModelFileKind.Tar when depth < MaxArchiveDepth:
                return new TarInspector(path, bytes, depth, cancellation).Inspect();
            case ModelFileKind.Compressed:
                return new CompressedFileInspector(path, bytes, cancellation)
                    .Inspect(head, ModelFileNames.IsPickledName(path));
            case ModelFileKind.Numpy: return InspectNumpy(head);
            case ModelFileKind.Unknown or ModelFileKind.Tar:
                return CreateResult(UnknownContentWarning.Create(path, "has an unrecognised format"));
            default: return ModelFileClassifier.IsTextInWeightsFile(path, head) ? CreateTextResult() : CreateResult();
        }
    }

    private FileInspectionResult InspectSafetensors()
    {
        var parser = new SafetensorsParser(path, bytes.Length, packing);
        Run(parser);
        return CreateErrorResult(parser.Error) with { Tensors = parser.Totals };
    }

    private FileInspectionResult InspectGguf()
    {
        var parser = new GgufParser(path, bytes.Length);
        Run(parser);
        return CreateErrorResult(parser.Error) with
        {
            Tensors = parser.Totals,
            Architecture = parser.Architecture,
            Splits = parser.Splits,
            Note = parser.IsSupportedVersion ? "" : $"uses unsupported GGUF version {parser.Version}",
        };
    }

    private FileInspectionResult InspectOnnx()
    {
        var parser = new OnnxParser(path, bytes.Length);
        Run(parser);
        return CreateErrorResult(parser.Error) with
        {
            RequiredFiles = [.. parser.RequiredFiles.Select(f => f with { Path = GetSiblingPath(f.Path) })],
        };
    }

    private FileInspectionResult InspectShardIndex()
    {
        if (bytes.Length > WeightShardIndexParser.MaxFileBytes)
            return CreateResult() with { Note = $"is a shard index of {bytes.Length} bytes, too large to be read" };
        var parser = new WeightShardIndexParser(path);
        Run(parser);
        return CreateErrorResult(parser.Error) with
        {
            Shards = [.. parser.Shards.Select(s => s with { File = GetSiblingPath(s.File) })],
        };
    }

    // Not a weight file, so a fault only produces a note and does not reject the model.
    private FileInspectionResult InspectConfig()
    {
        if (bytes.Length > ModelConfigParser.MaxFileBytes)
            return CreateResult() with { Note = "is too large to be read" };
        var parser = new ModelConfigParser(path);
        if (bytes.Length > RelatedModelsReader.MaxBytes) Run(parser);
        else
        {
            parser.Feed(NonFiniteNumberFilter.Apply(bytes.Read(0, (int)bytes.Length)).Span);
            if (!parser.IsDone) parser.End();
        }

        if (parser.HasAutoMap)
            _hazards.Add(new FileSafetyWarning(
                ModelSafetyLabels.ContainsCode, path,
                "has an auto_map setting, which makes loaders run the Python code that it names"));
        return CreateResult() with
        {
            Architecture = parser.Architecture,
            Quantisation = parser.Quantisation,
            Components =
                Path.GetFileName(path) == "model_index.json" ? [.. parser.Components.Select(GetSiblingPath)] : [],
            Note = parser.Error is { } fault ? $"cannot be read: offset {fault.Offset}: {fault.Message}" : "",
        };
    }

    private FileInspectionResult InspectHdf5(ReadOnlySpan<byte> head)
    {
        var end = Hdf5Header.GetDeclaredSize(head);
        if (end > bytes.Length)
            return CreateErrorResult(new FormatError(
                path, bytes.Length, $"the file is truncated: its header gives a size of {end} bytes"));
        var parser = new KerasUnsafeLayerScanner(path, KerasSearchBytes);
        Run(parser);
        return CreateResult([.. KerasSafetyWarnings.List(path, parser)]);
    }

    private FileInspectionResult InspectArchive()
    {
        var finding = new ZipArchiveInspector(path, bytes, cancellation).Inspect();
        // Some programs write non-standard archives, for example with trailing bytes.
        if (finding.Error is not { } fault || !ModelFileClassifier.IsForeignArchive(path)) return finding;
        var warning = UnknownContentWarning.Create(path, "is an archive that cannot be read");
        return CreateResult(warning) with { Note = fault.Message };
    }

    private FileInspectionResult InspectNumpy(ReadOnlySpan<byte> head)
    {
        if (NumpyHeader.Read(head) is not { HasObjects: true } header) return CreateResult();
        var parser = new PickleParser(path, bytes.Length, header.DataOffset);
        Run(parser);
        return CreateResult([.. PickleSafetyWarnings.List(path, parser)]) with { Error = parser.Error };
    }

    private FileInspectionResult InspectPickle(ModelFileKind kind, ReadOnlySpan<byte> head)
    {
        var parser = new PickleParser(path, bytes.Length);
        var hasEnded = StreamingParserRunner.Run(
            bytes, parser, kind == ModelFileKind.Pickle ? bytes.Length : MaxGuessedBytes, cancellation);
        // Without the leading PROTO opcode, treat it as a pickle only if it names an import: raw numbers can resemble a
        // pickle for a while. What follows the import is irrelevant, because a loader has run it by then.
        var isPickle = kind == ModelFileKind.Pickle ? parser.IsLikelyPickle : parser.HasImport || !hasEnded;
        if (isPickle)
            return CreateResult([.. PickleSafetyWarnings.List(path, parser)]) with
            {
                Error = kind == ModelFileKind.Pickle ? parser.Error : null,
            };
        if (ModelFileClassifier.IsTextInWeightsFile(path, head)) return CreateTextResult();
        return FileTypeSniffer.IsHarmless(path, head)
            ? CreateResult()
            : CreateResult(UnknownContentWarning.Create(path, "contains binary data in an unrecognised format"));
    }

    private void DetectCode(ReadOnlySpan<byte> head)
    {
        if (FileTypeSniffer.DescribeExecutable(head) is { } program)
            _hazards.Add(new FileSafetyWarning(ModelSafetyLabels.ContainsCode, path, $"is {program}"));
        else if (ModelFileNames.IsCodeName(path))
            _hazards.Add(new FileSafetyWarning(ModelSafetyLabels.ContainsCode, path, "is named like a code file"));
    }

    /// <summary>
    /// Describes the placeholder (such as a Git LFS pointer or a server's error page) that was saved instead of the
    /// real file; null if the file is not a placeholder.
    /// </summary>
    private string? DescribePlaceholder(ModelFileKind kind, ReadOnlySpan<byte> head)
    {
        if (PlaceholderFileDetector.DescribePointer(head, bytes.Length) is { } pointer) return pointer;
        var isWeights = ModelFileNames.IsWeights(kind) || ModelFileNames.IsWeightsName(path);
        if (isWeights && bytes.Length == 0) return "it is empty";
        var response = isWeights || ModelFileNames.IsConfigOrScriptName(path)
            ? PlaceholderFileDetector.DescribeServerResponse(head, bytes.Length, isWeights) : null;
        if (path.EndsWith(".json", StringComparison.Ordinal)
            && PlaceholderFileDetector.IsBareJsonError(head, bytes.Length))
            response = "a server's error message in JSON";
        return response is null ? null : $"it contains {response} instead; download the actual file";
    }

    private string GetSiblingPath(string name) => ModelPath.GetFolder(path) + name;

    private void Run(StreamingFileParser parser) =>
        StreamingParserRunner.Run(bytes, parser, bytes.Length, cancellation);

    private FileInspectionResult CreateTextResult() =>
        CreateErrorResult(FormatError.ForFile(path, "it contains text instead of weights; download the actual file"));

    private FileInspectionResult CreateResult(params FileSafetyWarning[] hazards) =>
        new() { Path = path, Hazards = [.. hazards] };

    private FileInspectionResult CreateErrorResult(FormatError? fault) => new() { Path = path, Error = fault };
}
