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
            found = found with
            {
                Name = name,
                Revision = source.Commit,
                IsNameGuessed = source.IsNameGuessed && name != LmStudioFolders.FindName(store.LmStudioRoot, path),
            };
            if (fromModelScope is not null
                && ModelScopeHubCache.ListUnfinished(source.Path).ToList() is [_, ..] partial)
                return found with { Missing = [.. partial], HasWeights = true };
            if (ListBrokenLinks(path) is { Length: > 0 } broken)
                return found with { Missing = broken, HasWeights = true };
            var plan = AddModelPlan.Create(new AddModelRequest(path, new AddOptions()), cancellation);
            var inspection = ModelInspector.Inspect(plan.Scan, cancellation);
            return found with
            {
                Revision = plan.Revision,
                IsCompleteCommit = plan.Extent == ModelFileSetCompleteness.Commit,
                PrivateReason = PrivateModelDetector.Explain(plan),
                Licence = plan.Licence,
                Files = [.. plan.Scan.Files.Select(Describe)],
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

    private static DiscoveredModelFile Describe(ScannedFile file) => new(
        file.Path, file.FullPath, file.Bytes, file.Bytes <= MaxHashedBytes
            ? Hash256.Compute(SmallFileReader.ReadBytes(file.FullPath)).ToString()
            : file.Checksums is [{ IsAdvisory: false, Hex.Length: 2 * Hash256.Size } known, ..] ? known.Hex : "");

    private static ImmutableArray<string> ListBrokenLinks(string path) => !Directory.Exists(path) ? [] :
    [
        .. Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories)
            .Where(file => new FileInfo(file).LinkTarget is not null && FileChangeStamp.Read(file) is null)
            .Select(file => Path.GetRelativePath(path, file)).Order(StringComparer.Ordinal),
    ];
}
