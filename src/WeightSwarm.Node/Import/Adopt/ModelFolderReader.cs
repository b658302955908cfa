using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Reads a model in an ordinary folder or a Hugging Face snapshot, selecting files as <c>add</c> would.
/// </summary>
internal static class ModelFolderReader
{
    // Hugging Face keeps files of up to 10 MB in git, and a cache knows no SHA-256 for those.
    private const int MaxHashedBytes = 16 << 20;

    /// <summary>Reads the model in a folder or file. If it is incomplete or unreadable, the result says why.</summary>
    public static DiscoveredModel Read(ToolCacheFolder store, string path, CancellationToken cancellation)
    {
        var found = new DiscoveredModel { Store = store, Name = "", Path = path };
        try
        {
            var source = ModelLocation.FindAll(path, "")[0];
            var fromModelScope = ModelScopeHubCache.FindName(source.Path);
            var name = fromModelScope ?? ModelName.Parse(source.Name, out _)?.ToString()
                ?? LmStudioFolders.FindName(store.LmStudioRoot, source.Path) ?? "";
            found = found with { Name = name, Revision = source.Commit };
            if (fromModelScope is not null
                && ModelScopeHubCache.ListUnfinished(source.Path).ToList() is [_, ..] partial)
                return found with { Missing = [.. partial], HasWeights = true };
            if (ListBrokenLinks(path) is { Length: > 0 } broken)
                return found with { Missing = broken, HasWeights = true };
            var plan = AddModelPlan.Create(new AddModelRequest(path, "", "", "", 0), cancellation);
            var inspection = ModelInspector.Inspect(plan.Scan, cancellation);
            return found with
            {
                Revision = plan.Revision,
                IsCompleteCommit = plan.Extent == ModelFileSetCompleteness.Commit,
                PrivateReason = PrivateModelDetector.Explain(plan),
                Licence = plan.Licence,
                Files = ListFiles(plan.Scan, source.Commit),
                Missing =
                    [.. inspection.MissingShards.Union(
                        HuggingFaceCache.ListUnfinished(source.Path).Select(DescribeUnfinished))],
                HasWeights = inspection.WeightMetadata.ShardsExpected > 0,
                Problem = inspection.Errors.IsEmpty ? "" : $"broken: {inspection.Errors[0]}",
            };

            string DescribeUnfinished(string unfinished) =>
                HuggingFaceCommitFileList.Load(source.Path, source.Commit)?.FindPath(
                    HuggingFaceCache.GetBlobName(unfinished))
                ?? "one of its files";
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            return found with { Problem = e.Message, HasWeights = true };
        }
    }

    private static ImmutableArray<DiscoveredModelFile> ListFiles(FolderScanResult scan, string commit)
    {
        var known = HuggingFaceCommitFileList.Load(scan.Root, commit)?.Files.ToDictionary(
            file => file.Path, file => file.Sha256) ?? [];
        return
        [
            .. scan.Files.Select(file => new DiscoveredModelFile(
                file.Path, file.FullPath, file.Bytes, file.Bytes <= MaxHashedBytes
                    ? Hash256.Compute(SmallFileReader.ReadBytes(file.FullPath)).ToString()
                    : known.GetValueOrDefault(file.Path) ?? GetBlobHash(file.FullPath))),
        ];
    }

    /// <summary>
    /// Returns the SHA-256 of a file in a Hugging Face cache, taken from the name of the blob it links to. Follows only
    /// one link, because the blob may itself link to a differently named file.
    /// </summary>
    private static string GetBlobHash(string path) =>
        new FileInfo(path).LinkTarget is { } target && Hash256.TryParseHex(Path.GetFileName(target), out _)
            ? Path.GetFileName(target)
            : "";

    private static ImmutableArray<string> ListBrokenLinks(string path) => !Directory.Exists(path) ? [] :
    [
        .. Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories)
            .Where(file => new FileInfo(file).LinkTarget is not null && FileChangeStamp.Read(file) is null)
            .Select(file => Path.GetRelativePath(path, file)).Order(StringComparer.Ordinal),
    ];
}
