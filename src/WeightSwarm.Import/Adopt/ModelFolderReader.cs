using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Reads a model in an ordinary folder or a Hugging Face snapshot, selecting files as <c>add</c> would.
/// </summary>
internal static class ModelFolderReader
{
    // Hugging Face keeps files of up to 10 MB in git, and a cache knows no SHA-256 for those.
    private const int MaxHashedBytes = 16 << 20;

    private static readonly string[] _trainingFiles =
        ["trainer_state.json", "training_args.bin", "optimizer.pt", "optimizer.bin", "scheduler.pt"];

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
                IsCompleteCommit = plan.Extent == ModelFileSetCompleteness.Commit && !plan.Scan.Files.Any(IsEdited),
                PrivateReason = ExplainPrivate(plan),
                Licence = plan.Licence,
                Files = [.. plan.Scan.Files.Select(Describe)],
                Missing =
                    [.. inspection.MissingShards.Union(
                        HubCache.ListUnfinished(source.Path).Select(DescribeUnfinished))],
                HasWeights = inspection.WeightMetadata.ShardsExpected > 0,
                Problem = inspection.Errors.IsEmpty ? "" : $"broken: {inspection.Errors[0]}",
            };

            string DescribeUnfinished(string unfinished) =>
                HubCommitFileList.Load(source.Path, source.Commit)?.FindPath(
                    HubCache.GetBlobName(unfinished))
                ?? "one of its files";
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            return found with { Problem = e.Message, HasWeights = true };
        }
    }

    private static DiscoveredModelFile Describe(ScannedFile file)
    {
        var sha256 =
            file.Checksums is [{ IsAdvisory: false, Hex.Length: 2 * Hash256.Size } known, ..] ? known.Hex : "";
        // The recorded hash tells which model damaged weights belong to. They are verified before they are shared.
        var isKnown = sha256.Length > 0 && WeightFiles.IsWeights(file.Path, file.Bytes);
        if (!isKnown && file.Bytes <= MaxHashedBytes)
            sha256 = Hash256.Compute(BoundedFileReader.ReadStart(file.FullPath)).ToString();
        return new(file.Path, file.FullPath, file.Bytes, sha256);
    }

    /// <summary>Whether a small file differs from the one that was downloaded.</summary>
    private static bool IsEdited(ScannedFile file)
    {
        if (file.Bytes > CommitAttachment.MaxFileBytes || WeightFiles.IsWeights(file.Path, file.Bytes)) return false;
        var bytes = BoundedFileReader.ReadStart(file.FullPath, (int)file.Bytes);
        using var verifier = new ChecksumVerifier(file);
        verifier.Append(bytes);
        return verifier.Finish(Hash256.Compute(bytes)).Any(checksum => !checksum.IsAdvisory);
    }

    private static ImmutableArray<string> ListBrokenLinks(string path) => !Directory.Exists(path) ? [] :
    [
        .. Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories)
            .Where(file => new FileInfo(file).LinkTarget is not null && FileChangeStamp.Read(file) is null)
            .Select(file => Path.GetRelativePath(path, file)).Order(StringComparer.Ordinal),
    ];

    /// <summary>
    /// Returns why a model may be the user's unpublished work, as a phrase to follow its name, or an empty string.
    /// <c>adopt</c> shares such a model only when it is named.
    /// </summary>
    private static string ExplainPrivate(AddModelPlan plan)
    {
        var (root, files) = (plan.Scan.Root, plan.Scan.Files);
        if (GitCloneReader.ReadRemote(root) is { } remote
            && !GitCloneReader.IsPublicHost(GitCloneReader.GetHost(remote)))
            return "was cloned from a server that may be private";
        if (plan.Revision.Length > 0)
        {
            // A cache snapshot consists of links to blobs; a program that saves into it leaves regular files.
            var links = files.Count(file => new FileInfo(file.FullPath).LinkTarget is not null);
            return links > 0 && links < files.Length ? "has files that were added or changed after the download" : "";
        }
        if (GitCloneReader.FindObjectsFolder(root) is not null || HubDownloadMetadata.ExistsIn(root))
            return "differs from what was downloaded";
        if (files.Any(file => _trainingFiles.Contains(Path.GetFileName(file.Path)))) return "was trained here";
        return root.Contains("/imported-models/", StringComparison.Ordinal) ? "was imported into LM Studio" : "";
    }
}
