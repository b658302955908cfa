using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>Detects a model's licence from its other files when the card names none.</summary>
internal static class LicenceDetector
{
    /// <summary>
    /// Returns the SPDX id from the licence files beside the weights or, if there are none, from a GGUF header. Returns
    /// null if it is not certain.
    /// </summary>
    public static string? Detect(FolderScanResult scan, CancellationToken cancellation) =>
        ListFiles(scan.Root) is { Count: > 0 } files ? FromLicenceFiles(files)
            : scan.Files.Where(file => ModelFileClassifier.Classify(file.Path, []) == ModelFileKind.Gguf).Take(1)
                .Select(file => FromGguf(file.FullPath, cancellation)).FirstOrDefault();

    /// <summary>Identifies the licence in a licence text file; null if it is not recognised.</summary>
    public static string? FromTextFile(string path) => LicenceTextDetector.Identify(ReadText(path));

    /// <summary>Reads the licence from a GGUF header; null if there is none.</summary>
    public static string? FromGguf(string path, CancellationToken cancellation)
    {
        if (FileChangeStamp.Read(path) is not { Kind: FileKind.File } stamp) return null;
        var header = ModelInspector.ReadGgufHeader(new ScannedFile(Path.GetFileName(path), path, stamp), cancellation);
        return header is { Licence.Length: > 0 } ? LicenceNameParser.Parse(header.Licence).Licence : null;
    }

    private static string? FromLicenceFiles(List<string> paths) =>
        CompanionFileFinder.CoverOnlyCode(paths.Select(path => Path.GetFileName(path)))
            ? null : LicenceTextDetector.IdentifyAll(paths.Select(ReadText));

    private static string ReadText(string path) =>
        Encoding.UTF8.GetString(BoundedFileReader.ReadStart(path, LicenceTextDetector.MaxBytes));

    private static List<string> ListFiles(string folder) => FolderLister.ListOrEmpty(
        () => Directory.EnumerateFiles(folder).Where(path => CompanionFileFinder.IsLicence(Path.GetFileName(path))));
}
