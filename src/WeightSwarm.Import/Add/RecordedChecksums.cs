using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Collects the checksums that already exist for a model's files, so that hashing can verify them in the same read.
/// Damage that keeps a file's size and header is otherwise invisible, and would be preserved as the original.
/// </summary>
internal static class RecordedChecksums
{
    private const int MaxLinks = 8;

    /// <summary>
    /// Returns the scan with each file's checksums. <paramref name="mustBeOriginal"/> tells whether the file at a path
    /// has to match even if the user seems to have edited it.
    /// </summary>
    public static FolderScanResult AddTo(
        FolderScanResult scan, PublisherFiles publisher, ModelFileFilter filter, Func<string, bool> mustBeOriginal)
    {
        // A list beside a single file is not in the scan.
        var listed = FolderLister.ListOrEmpty(() => new DirectoryInfo(scan.Root).GetFiles().Select(f => f.Name))
            .Union(scan.Files.Select(file => file.Path))
            .Where(path => ChecksumListParser.IsList(path) && !filter.IsExcluded(path))
            .SelectMany(path => ChecksumListParser.Parse(
                path, BoundedFileReader.ReadStart(Path.Combine(scan.Root, path), ChecksumListParser.MaxBytes)))
            .ToLookup(line => line.Path, line => line.Checksum);
        return scan with { Files = [.. scan.Files.Select(file => file with { Checksums = [.. Collect(file)] })] };

        IEnumerable<FileChecksum> Collect(ScannedFile file)
        {
            var inLists = listed[file.Path].DistinctBy(checksum => checksum.Hex);
            var own = FromBlobName(file.FullPath) ?? publisher.Find(file.Path)?.Checksum;
            if (own is null) return inLists;
            // A file that matches its commit is what was published, even if the publisher did not update a list. Such a
            // list is compared only if that needs no further hash.
            return inLists.Where(checksum => checksum.Hex.Length == 2 * Hash256.Size)
                .Select(checksum => checksum with { IsAdvisory = true })
                .Prepend(own with { IsAdvisory = own.IsAdvisory && !mustBeOriginal(file.Path) });
        }
    }

    /// <summary>
    /// Returns the checksum in the name of the Hugging Face or Ollama blob that a path is or links to; else null. The
    /// first such name counts, because a blob may link to a file that is named by another kind of hash.
    /// </summary>
    public static FileChecksum? FromBlobName(string path)
    {
        for (var links = 0; links <= MaxLinks && Path.GetDirectoryName(path) is { } folder; links++)
        {
            var name = Path.GetFileName(path);
            var etag = name.Split('-', ':') is ["sha256", { Length: 2 * Hash256.Size } digest] ? digest
                : Path.GetFileName(folder) == "blobs" && HubCache.IsRepository(Path.GetDirectoryName(folder)!)
                    ? name : "";
            if (FileChecksum.FromEtag(etag, $"the name of its blob '{path}'") is { } checksum) return checksum;
            if (new FileInfo(path).LinkTarget is not { } target) break;
            path = Path.GetFullPath(target, folder);
        }
        return null;
    }

    /// <summary>Returns the inspection with damaged files marked as broken, and warnings for edited ones.</summary>
    /// <exception cref="CommandException">A file is damaged, and <paramref name="force"/> is false.</exception>
    public static ModelInspectionResult Check(ModelInspectionResult inspection, HashedModel model, bool force)
    {
        var byAdvisory = model.Mismatches.ToLookup(
            found => found.Checksum.IsAdvisory,
            found => FormatError.ForFile(found.Path, $"it does not match the checksum in {found.Checksum.Source}"));
        if (!force && byAdvisory[false].Any())
            throw new CommandException(
                ErrorCode.ChecksumMismatch,
                $"{ModelFolderComparer.Format([.. byAdvisory[false].Select(error => $"{error}")])}; nothing was " +
                "catalogued: delete the damaged data and download it again, or use 'add' with --force to preserve " +
                "it marked as broken");
        return inspection.WithErrors(byAdvisory[false]) with
        {
            Notes = [.. byAdvisory[true].Select(error => $"warning: {error}"), .. inspection.Notes],
        };
    }
}
