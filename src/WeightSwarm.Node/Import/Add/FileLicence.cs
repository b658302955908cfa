using System.Text;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Import.Add;

/// <summary>Detects a model's licence from its other files when the card names none.</summary>
internal static class FileLicence
{
    private static readonly string[] _names = ["LICENSE", "LICENSE.txt", "LICENSE.md", "LICENCE"];

    /// <summary>
    /// Returns the SPDX identifier from a licence file beside the weights or from a GGUF header, or null.
    /// </summary>
    public static string? Of(FolderScanResult scan, CancellationToken cancellation) =>
        _names.Select(name => OfText(Path.Combine(scan.Root, name))).FirstOrDefault(licence => licence is not null)
            ?? scan.Files.Where(file => FileForms.Of(file.Path, []) == FileForm.Gguf).Take(1)
                .Select(file => OfGguf(file.FullPath, cancellation)).FirstOrDefault();

    /// <summary>Identifies the licence in a licence text file; null if it is not recognised.</summary>
    public static string? OfText(string path) =>
        LicenceText.Read(Encoding.UTF8.GetString(SmallFile.Bytes(path, LicenceText.MaxBytes)));

    /// <summary>Reads the licence from a GGUF header; null if there is none.</summary>
    public static string? OfGguf(string path, CancellationToken cancellation)
    {
        if (FileStamp.Of(path) is not { Kind: FileKind.File } stamp) return null;
        try
        {
            using var bytes = FileBytes.Open((path, stamp.Bytes));
            var parser = new GgufParser(Path.GetFileName(path), bytes.Length);
            HeaderReader.Run(bytes, parser, bytes.Length, cancellation);
            return parser.Licence.Length == 0 ? null : LicenceSpellings.Read(parser.Licence).Licence;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
