using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Inspects one file of a model: its name, its first bytes and its header, if any.</summary>
/// <param name="path">Path relative to the model, or the name of an archive member.</param>
/// <param name="bytes">The whole file.</param>
/// <param name="packing">How the model's parameters are packed into its tensors.</param>
/// <param name="depth">Archive nesting depth.</param>
/// <param name="cancellation">Checked after each chunk.</param>
internal sealed class FileInspector(
    string path, FileBytes bytes, Quantisation packing, int depth, CancellationToken cancellation)
{
    private const long SearchedForKeras = 1 << 20;
    private const int DeepestArchive = 3;
    // Data that parses as a pickle for this long without ending is reported as dangerous without reading further.
    private const long MaxGuessed = 64 << 20;

    private readonly List<Hazard> _hazards = [];

    /// <summary>Inspects the file.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public FileFinding Inspect()
    {
        var head = bytes.Read(0, FileSignature.HeadBytes);
        var form = FileForms.Of(path, head);
        NoteCode(head);
        var finding = StandInFor(form, head) is { } standIn ? Broken(Fault.OfFile(path, standIn)) : Look(form, head);
        return finding with
        {
            Path = path,
            Bytes = bytes.Length,
            Form = form,
            Hazards = [.. _hazards, .. finding.Hazards],
        };
    }

    private FileFinding Look(FileForm form, ReadOnlySpan<byte> head)
    {
        switch (form)
        {
            case FileForm.Safetensors: return Safetensors();
            case FileForm.Gguf: return Gguf();
            case FileForm.Onnx: return FileSignature.IsOrt(head) ? Plain() : Onnx();
            case FileForm.ShardIndex: return Index();
            case FileForm.Config: return Config();
            case FileForm.Hdf5: return Hdf5(head);
            case FileForm.Archive: return Archive();
            case FileForm.Pickle or FileForm.PerhapsPickle: return Pickle(form, head);
            case FileForm.Tar when depth < DeepestArchive:
                return new TarInspector(path, bytes, depth, cancellation).Inspect();
            case FileForm.Packed:
                return new PackedInspector(path, bytes, cancellation).Inspect(head, FileForms.IsPickledName(path));
            case FileForm.Numpy: return Numpy(head);
            case FileForm.Unknown or FileForm.Tar: return Plain(Unknown.Of(path, "has an unrecognised format"));
            default: return FileForms.IsTextForWeights(path, head) ? Text() : Plain();
        }
    }

    private FileFinding Safetensors()
    {
        var parser = new SafetensorsParser(path, bytes.Length, packing);
        Run(parser);
        return Broken(parser.Fault) with { Tensors = parser.Totals };
    }

    private FileFinding Gguf()
    {
        var parser = new GgufParser(path, bytes.Length);
        Run(parser);
        return Broken(parser.Fault) with
        {
            Tensors = parser.Totals,
            Architecture = parser.Architecture,
            Splits = parser.Splits,
            Note = parser.IsUnderstood ? "" : $"uses unsupported GGUF version {parser.Version}",
        };
    }

    private FileFinding Onnx()
    {
        var parser = new OnnxParser(path, bytes.Length);
        Run(parser);
        return Broken(parser.Fault) with { Needed = [.. parser.Needed.Select(f => f with { Path = Beside(f.Path) })] };
    }

    private FileFinding Index()
    {
        if (bytes.Length > ShardIndexParser.LargestFile)
            return Plain() with { Note = $"is an index of {bytes.Length} bytes, too large to be read" };
        var parser = new ShardIndexParser(path);
        Run(parser);
        return Broken(parser.Fault) with { Shards = [.. parser.Shards.Select(s => s with { File = Beside(s.File) })] };
    }

    // Not a weight file, so a fault only produces a note and does not reject the model.
    private FileFinding Config()
    {
        if (bytes.Length > ConfigParser.LargestFile) return Plain() with { Note = "is too large to be read" };
        var parser = new ConfigParser(path);
        Run(parser);
        if (parser.HasAutoMap)
            _hazards.Add(new Hazard(
                HazardLabels.ContainsCode, path, "has an auto_map: loaders run the Python that it names"));
        return Plain() with
        {
            Architecture = parser.Architecture,
            Packing = parser.Quantisation,
            Note = parser.Fault is { } fault ? $"cannot be read: offset {fault.Offset}: {fault.What}" : "",
        };
    }

    private FileFinding Hdf5(ReadOnlySpan<byte> head)
    {
        var end = Hdf5Header.EndOfFile(head);
        if (end > bytes.Length)
            return Broken(new Fault(
                path, bytes.Length, $"the file is truncated: it ends here, but its header says it ends at {end}"));
        var parser = new KerasSettingsParser(path, SearchedForKeras);
        Run(parser);
        return Plain([.. Keras.Hazards(path, parser)]);
    }

    private FileFinding Archive()
    {
        var finding = new ArchiveInspector(path, bytes, cancellation).Inspect();
        // Some programs write non-standard archives, for example with trailing bytes.
        return finding.Fault is not { } fault || !FileForms.IsForeignArchive(path) ? finding
            : Plain(Unknown.Of(path, "is an archive that cannot be read")) with { Note = fault.What };
    }

    private FileFinding Numpy(ReadOnlySpan<byte> head)
    {
        if (NumpyHeader.Read(head) is not { HasObjects: true } header) return Plain();
        var parser = new PickleParser(path, bytes.Length, header.DataOffset);
        Run(parser);
        return Plain([.. Pickles.Hazards(path, parser)]) with { Fault = parser.Fault };
    }

    private FileFinding Pickle(FileForm form, ReadOnlySpan<byte> head)
    {
        var parser = new PickleParser(path, bytes.Length);
        HeaderReader.Run(bytes, parser, form == FileForm.Pickle ? bytes.Length : MaxGuessed, cancellation);
        // Without the leading PROTO opcode, treat it as a pickle only if it names an import: raw numbers can resemble a
        // pickle for a while. What follows the import is irrelevant, because a loader has run it by then.
        var isPickle = form == FileForm.Pickle ? parser.Fault is null || parser.IsMeant
            : parser.HasName || parser.Offset >= MaxGuessed;
        if (isPickle)
            return Plain([.. Pickles.Hazards(path, parser)]) with
            {
                Fault = form == FileForm.Pickle ? parser.Fault : null,
            };
        if (FileForms.IsTextForWeights(path, head)) return Text();
        return FileSignature.IsHarmless(path, head)
            ? Plain() : Plain(Unknown.Of(path, "contains binary data in an unrecognised format"));
    }

    private void NoteCode(ReadOnlySpan<byte> head)
    {
        if (FileSignature.Program(head) is { } program)
            _hazards.Add(new Hazard(HazardLabels.ContainsCode, path, $"is {program}"));
        else if (FileForms.IsCodeName(path))
            _hazards.Add(new Hazard(HazardLabels.ContainsCode, path, "is code, judging by its name"));
    }

    /// <summary>
    /// Describes the placeholder (such as a pointer or an error page) found instead of the file, or null.
    /// </summary>
    private string? StandInFor(FileForm form, ReadOnlySpan<byte> head)
    {
        if (StandIn.PointerText(head, bytes.Length) is { } pointer) return pointer;
        var isWeights = FileForms.IsWeights(form) || FileForms.IsWeightsName(path);
        if (isWeights && bytes.Length == 0) return "it is empty";
        var answer = isWeights || FileForms.IsWrittenByPrograms(path)
            ? StandIn.Answer(head, bytes.Length, isWeights) : null;
        if (path.EndsWith(".json", StringComparison.Ordinal) && StandIn.IsErrorAlone(head, bytes.Length))
            answer = "a JSON error from a server";
        return answer is null ? null : $"it contains {answer} instead; download the actual file";
    }

    private string Beside(string name) => path[..(path.LastIndexOf('/') + 1)] + name;

    private void Run(ChunkParser parser) => HeaderReader.Run(bytes, parser, bytes.Length, cancellation);

    private FileFinding Text() =>
        Broken(Fault.OfFile(path, "it contains text instead; download the actual file"));

    private FileFinding Plain(params Hazard[] hazards) => new() { Path = path, Hazards = [.. hazards] };

    private FileFinding Broken(Fault? fault) => new() { Path = path, Fault = fault };
}
