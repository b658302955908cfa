using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>Reads a model stored in a folder under its real file names, selecting files as `add` would.</summary>
internal static class FolderReader
{
    // Hugging Face keeps files of up to 10 MB in git, and a cache knows no SHA-256 for those.
    private const int MaxHashedBytes = 16 << 20;

    /// <summary>
    /// Reads the model in a folder or single file. If it is incomplete or unreadable, the result says why.
    /// </summary>
    public static FoundModel Read(ModelStore store, string path, CancellationToken cancellation)
    {
        var found = new FoundModel { Store = store, Name = "", Path = path };
        try
        {
            var source = ModelSource.At(path, "")[0];
            found = found with { Name = ModelNameOf(source.Name), Revision = source.Commit };
            if (LostLinks(path) is { Length: > 0 } lost) return found with { Missing = lost, HasWeights = true };
            var plan = AddPlan.Of(new AddOrder(path, "", "", "", 0), cancellation);
            var facts = ModelInspector.Inspect(plan.Scan, cancellation);
            return found with
            {
                Name = plan.Name?.ToString() ?? "",
                Revision = plan.Revision,
                IsWholeCommit = plan.Extent == Extent.Commit,
                PrivateReason = HomeMade.Explain(plan),
                Licence = plan.Licence,
                Files = FilesOf(plan.Scan, source.Commit),
                Missing = [.. facts.MissingShards.Union(HubCache.Unfinished(source.Path).Select(NameOf))],
                HasWeights = facts.Facts.ShardsExpected > 0,
                Problem = facts.Faults.IsEmpty ? "" : $"broken: {facts.Faults[0]}",
            };

            string NameOf(string unfinished) =>
                HubTree.Of(source.Path, source.Commit)?.PathOf(HubCache.BlobOf(unfinished)) ?? "one of its files";
        }
        catch (Exception e) when (e is ControlException or IOException or UnauthorizedAccessException)
        {
            return found with { Problem = e.Message, HasWeights = true };
        }
    }

    private static string ModelNameOf(string text) => ModelName.Parse(text, out _)?.ToString() ?? "";

    private static ImmutableArray<FoundFile> FilesOf(FolderScanResult scan, string commit)
    {
        var known = HubTree.Of(scan.Root, commit)?.Files.ToDictionary(file => file.Path, file => file.Sha256) ?? [];
        return
        [
            .. scan.Files.Select(file => new FoundFile(
                file.Path, file.FullPath, file.Bytes, file.Bytes <= MaxHashedBytes
                    ? Hash256.Of(SmallFile.Bytes(file.FullPath)).ToString()
                    : known.GetValueOrDefault(file.Path) ?? BlobHash(file.FullPath))),
        ];
    }

    /// <summary>
    /// Returns the SHA-256 of a file in a Hugging Face cache, taken from the name of the blob it links to. Follows only
    /// one link, because the blob may itself link to a differently named file.
    /// </summary>
    private static string BlobHash(string path) =>
        new FileInfo(path).LinkTarget is { } target && Hash256.TryParseHex(Path.GetFileName(target), out _)
            ? Path.GetFileName(target)
            : "";

    /// <summary>Lists the links whose targets were deleted.</summary>
    private static ImmutableArray<string> LostLinks(string path) => !Directory.Exists(path) ? [] :
    [
        .. Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories)
            .Where(file => new FileInfo(file).LinkTarget is not null && FileStamp.Of(file) is null)
            .Select(file => Path.GetRelativePath(path, file)).Order(StringComparer.Ordinal),
    ];
}
