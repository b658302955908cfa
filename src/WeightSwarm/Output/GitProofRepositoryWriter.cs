using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Writes the git objects that prove a model's files belong to a commit, as a git repository.</summary>
internal static class GitProofRepositoryWriter
{
    /// <summary>Writes the proof as a bare git repository. Throws if the folder exists and is not empty.</summary>
    public static void Write(string folder, ProofInfo proof)
    {
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
            throw new CliException(
                ExitCode.Refused, "exists", $"{folder} is not empty: specify a new or empty folder");
        foreach (var item in proof.Objects)
        {
            // Git's layout: the first two digits of the id name the folder.
            var place = Path.Combine(folder, "objects", item.Id[..2]);
            Directory.CreateDirectory(place);
            File.WriteAllBytes(Path.Combine(place, item.Id[2..]), item.Content.ToByteArray());
        }
        Directory.CreateDirectory(Path.Combine(folder, "refs", "heads"));
        File.WriteAllText(Path.Combine(folder, "refs", "heads", "main"), proof.Commit + "\n");
        File.WriteAllText(Path.Combine(folder, "HEAD"), "ref: refs/heads/main\n");
        // Mark the repository as shallow so that git does not look for parent commits.
        File.WriteAllText(Path.Combine(folder, "shallow"), proof.Commit + "\n");
    }
}
