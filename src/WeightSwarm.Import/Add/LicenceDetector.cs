using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>Reads a model's licence from the files in its folder.</summary>
internal static class LicenceDetector
{
    /// <summary>Applies <see cref="ModelLicence"/>. Without a tag or a licence file, a GGUF header decides.</summary>
    public static ModelLicence Detect(FolderScanResult scan, CancellationToken cancellation)
    {
        var card = ModelCardReader.Read(scan.Root);
        if (card is { Problem.Length: > 0 }) return new("", card.Problem);
        var files = FolderLister.ListOrEmpty(() => Directory.EnumerateFiles(scan.Root)
            .Where(path => CompanionFileFinder.IsLicence(Path.GetFileName(path))).Order(StringComparer.Ordinal));
        if (card is { Licences.IsEmpty: false } || files.Count > 0)
        {
            var covering = files.Where(path => ModelLicence.CoversWeights(Path.GetFileName(path))).ToList();
            var found = ModelLicence.Decide(
                card?.Licences ?? [], card?.LicenceName ?? "", covering.ConvertAll(ReadText));
            return found with { Files = covering.ConvertAll(path => (Path.GetFileName(path), Hash(path))) };
        }
        var gguf = scan.Files.FirstOrDefault(file => ModelFileClassifier.Classify(file.Path, []) == ModelFileKind.Gguf);
        return new(gguf is null ? "" : FromGguf(gguf.FullPath, cancellation) ?? "");
    }

    /// <summary>Identifies the licence in a licence text file; null if it is not recognised.</summary>
    public static string? FromTextFile(string path) => LicenceTextDetector.Identify(ReadText(path));

    /// <summary>Reads the licence from a GGUF header; null if there is none.</summary>
    public static string? FromGguf(string path, CancellationToken cancellation)
    {
        if (FileChangeStamp.Read(path) is not { Kind: FileKind.File } stamp) return null;
        var header = ModelInspector.ReadGgufHeader(new ScannedFile(Path.GetFileName(path), path, stamp), cancellation);
        return header is { Licence.Length: > 0 } ? LicenceNameParser.Parse(header.Licence).Licence : null;
    }

    /// <summary>Warns if the model's own statements differ from each other, or from <c>--licence</c>.</summary>
    public static IEnumerable<string> WarnOfConflict(ModelLicence found, string given)
    {
        if (found.Conflict.Length > 0)
            yield return $"warning: {found.Conflict}; the catalogue uses {(given.Length > 0 ? given : found.Id)}";
        else if (given.Length > 0 && found.Id.Length > 0 && !ModelLicence.AreSame(given, found.Id))
            yield return $"warning: the model says {found.Id}, but --licence says {given}; the catalogue uses " +
                "--licence";
    }

    private static string Hash(string path) =>
        BoundedFileReader.TryRead(path, ModelLicence.MaxFileBytes) is { } bytes ? $"{Hash256.Compute(bytes)}" : "";

    private static string ReadText(string path) =>
        TextDecoder.Decode(BoundedFileReader.ReadStart(path, LicenceTextDetector.MaxBytes));
}
