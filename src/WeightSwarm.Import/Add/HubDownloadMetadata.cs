using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Reads the metadata that <c>hf download --local-dir</c> stores for each file: its commit, its Hugging Face hash and
/// the time it was written, one per line.
/// </summary>
internal static class HubDownloadMetadata
{
    private const string Suffix = ".metadata";

    private static readonly string[] _folders = [".cache/huggingface/download", ".huggingface/download"];

    /// <summary>Whether the Hugging Face client has downloaded into a folder.</summary>
    public static bool ExistsIn(string folder) => _folders.Any(name => Directory.Exists(Path.Combine(folder, name)));

    /// <summary>Lists the downloaded files in a folder, which may be a subfolder of the download.</summary>
    public static IEnumerable<PublisherFile> List(string folder)
    {
        for (var top = folder; top is not null; top = Path.GetDirectoryName(top))
        {
            var records = _folders.Select(name => Path.Combine(top, name, Path.GetRelativePath(top, folder)))
                .FirstOrDefault(Directory.Exists);
            if (records is null) continue;
            var files = FolderLister.ListTree(records).Where(path => Path.GetExtension(path) == Suffix)
                .Select(path => Read(folder, records, path[..^Suffix.Length])).OfType<PublisherFile>();
            // In a subfolder, relative paths differ from those in the commit.
            return top == folder ? files : files.Select(file => file with { Commit = "" });
        }
        return [];
    }

    private static PublisherFile? Read(string folder, string records, string path)
    {
        var record = Path.GetFullPath(Path.Combine(records, path + Suffix));
        if (BoundedFileReader.ReadLines(record) is not [var commit, var etag, var time, ..]
            || FileChangeStamp.Read(Path.Combine(folder, path)) is not { } stamp) return null;
        // The Hugging Face client also allows one second of file system clock skew.
        var isUnchanged = double.TryParse(time, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds)
            && stamp.ModifiedNs / 1e9 <= seconds + 1;
        var checksum = FileChecksum.FromEtag(etag, $"'{record}'");
        return new PublisherFile(path, isUnchanged && ModelName.IsCommit(commit) ? commit : "")
        {
            Checksum = checksum is null ? null : checksum with { IsAdvisory = !isUnchanged },
            MayBePrivate = !isUnchanged,
        };
    }
}
