using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// A file that another model file refers to, such as external tensor data. The path is relative to the referring file,
/// and the minimum size is 0 if unknown.
/// </summary>
public sealed record ExternalFileReference(string Path, long MinBytes);

/// <summary>
/// A safety warning about one file. The label is one of <see cref="ModelSafetyLabels"/>, and the reason is a phrase
/// that follows the file's relative path.
/// </summary>
public sealed record FileSafetyWarning(string Label, string File, string Reason);

/// <summary>The immutable result of inspecting one file.</summary>
public sealed record FileInspectionResult
{
    /// <summary>Maximum number of safety warnings kept for the files in one archive.</summary>
    public const int MaxHazards = 100;

    /// <summary>The file's relative path.</summary>
    public required string Path { get; init; }
    /// <summary>The file's size.</summary>
    public long Bytes { get; init; }
    /// <summary>The format that the file was parsed as.</summary>
    public ModelFileKind Kind { get; init; }
    /// <summary>The file's tensor, parameter and byte counts; empty if no tensor header was fully parsed.</summary>
    public TensorTotals Tensors { get; init; } = TensorTotals.None;
    /// <summary>The architecture that the file declares, or empty.</summary>
    public string Architecture { get; init; } = "";
    /// <summary>Number of files that the model is split into, as this file declares; otherwise 0.</summary>
    public int Splits { get; init; }
    /// <summary>The quantisation that this config file declares for the weights in its folder, or null.</summary>
    public QuantisationConfig? Quantisation { get; init; }
    /// <summary>The weight shard files that this index file lists, relative to the model root.</summary>
    public ImmutableArray<WeightShardIndexEntry> Shards { get; init; } = [];
    /// <summary>Other files that this file requires, relative to the model root.</summary>
    public ImmutableArray<ExternalFileReference> RequiredFiles { get; init; } = [];
    /// <summary>The files that this checksum list names, relative to the model root.</summary>
    public ImmutableArray<string> Listed { get; init; } = [];

    /// <summary>The component folders that this diffusers pipeline names, relative to the model root.</summary>
    public ImmutableArray<string> Components { get; init; } = [];

    /// <summary>Whether the file is known to be in the publisher's commit.</summary>
    public bool IsFromPublisher { get; init; }

    /// <summary>Safety warnings about the file.</summary>
    public ImmutableArray<FileSafetyWarning> Hazards { get; init; } = [];
    /// <summary>The file's structural error, or null.</summary>
    public FormatError? Error { get; init; }
    /// <summary>Why the file was not fully inspected, as a phrase to follow its path; empty if it was.</summary>
    public string Note { get; init; } = "";

    /// <summary>The containing folder with a trailing '/', or empty for the model root.</summary>
    public string Folder => ModelPath.GetFolder(Path);
}
