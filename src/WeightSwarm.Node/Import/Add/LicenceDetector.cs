using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Import.Add;

/// <summary>Detects a model's licence from its other files when the card names none.</summary>
internal static class LicenceDetector
{
    private static readonly string[] _names = ["LICENSE", "LICENSE.txt", "LICENSE.md", "LICENCE"];

    /// <summary>Returns the SPDX id from a licence file beside the weights or from a GGUF header, or null.</summary>
    public static string? Detect(FolderScanResult scan, CancellationToken cancellation) =>
        _names.Select(name => FromTextFile(Path.Combine(scan.Root, name)))
            .FirstOrDefault(licence => licence is not null)
            ?? scan.Files.Where(file => ModelFileClassifier.Classify(file.Path, []) == ModelFileKind.Gguf).Take(1)
                .Select(file => FromGguf(file.FullPath, cancellation)).FirstOrDefault();

    /// <summary>Identifies the licence in a licence text file; null if it is not recognised.</summary>
    public static string? FromTextFile(string path) =>
        LicenceTextDetector.Identify(
            Encoding.UTF8.GetString(SmallFileReader.ReadBytes(path, LicenceTextDetector.MaxBytes)));

    /// <summary>Reads the licence from a GGUF header; null if there is none.</summary>
    public static string? FromGguf(string path, CancellationToken cancellation)
    {
        if (FileChangeStamp.Read(path) is not { Kind: FileKind.File } stamp) return null;
        try
        {
            using var bytes = FileRangeReader.Open((path, stamp.Bytes));
            var parser = new GgufParser(Path.GetFileName(path), bytes.Length);
            StreamingParserRunner.Run(bytes, parser, bytes.Length, cancellation);
            return parser.Licence.Length == 0 ? null : LicenceNameParser.Parse(parser.Licence).Licence;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
