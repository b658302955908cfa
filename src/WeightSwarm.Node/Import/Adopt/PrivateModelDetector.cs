using WeightSwarm.Node.Import.Add;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Recognises models that may be the user's unpublished work, which <c>adopt</c> shares only when they are named: those
/// trained or changed on this machine, or cloned from an unknown server.
/// </summary>
internal static class PrivateModelDetector
{
    private static readonly string[] _trainingFiles =
        ["trainer_state.json", "training_args.bin", "optimizer.pt", "optimizer.bin", "scheduler.pt"];

    /// <summary>Returns why a model may be private, as a phrase to follow its name, or an empty string.</summary>
    public static string Explain(AddModelPlan plan)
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
        if (GitCloneReader.FindObjectsFolder(root) is not null || HuggingFaceDownloadMetadata.ExistsIn(root))
            return "differs from what was downloaded";
        if (files.Any(file => _trainingFiles.Contains(Path.GetFileName(file.Path)))) return "was trained here";
        return root.Contains("/imported-models/", StringComparison.Ordinal) ? "was imported into LM Studio" : "";
    }
}
