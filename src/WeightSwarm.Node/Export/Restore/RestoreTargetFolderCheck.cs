using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>
/// Checks the existing contents of a restore's target folder. Files there are kept or cause an error, but are never
/// replaced.
/// </summary>
internal static class RestoreTargetFolderCheck
{
    /// <summary>Returns the indexes of the files that are already present and intact.</summary>
    /// <exception cref="CommandException">A file's name is taken by something else.</exception>
    public static async Task<IReadOnlySet<int>> FindIntactAsync(
        RestoreFileSelection selection, string folder, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        if (File.Exists(folder))
            throw new CommandException(
                CommandExitCode.Usage, "not-a-folder", $"{folder} is a file; specify a folder to restore into");
        var files = selection.Content.Manifest.Files;
        var present = selection.Indexes.Where(i => IsPresent(folder, files[i])).ToArray();
        if (present.Length == 0) return new HashSet<int>();
        var progress = new SynchronousHashProgress(
            p => report(new RestoreProgress("comparing", p.Bytes, p.TotalBytes, 0, 0, p.File)));
        var results = await ManifestFileVerifier
            .VerifyAsync(folder, [.. present.Select(i => files[i])], progress, cancellation);
        if (results.FirstOrDefault(v => v.Outcome != FileVerificationStatus.Intact) is { } other)
            throw CreateExistsError(
                Path.Combine(folder, other.File.Path), "exists with contents that differ from the model's");
        return present.ToHashSet();
    }

    /// <summary>
    /// Whether the path is a regular file of the right size, or a link to one, as in a Hugging Face cache snapshot.
    /// </summary>
    public static bool IsPresent(string folder, ManifestFile file)
    {
        var path = Path.Combine(folder, file.Path);
        if (LinuxFileSyscalls.Stat(path, followLinks: false, out var error) is { } stamp)
        {
            if (RestoredFileMover.ResolveDestination(path) != path) return false;
            if (stamp.Kind == FileKind.Link)
                stamp = FileChangeStamp.Read(path)
                    ?? throw CreateExistsError(path, "exists as a dangling symbolic link");
            if (stamp.Kind == FileKind.File && stamp.Bytes == file.Bytes) return true;
            throw CreateExistsError(
                path, stamp.Kind != FileKind.File ? "exists but is not a regular file"
                    : $"exists with {stamp.Bytes} bytes, not {file.Bytes}");
        }
        if (error == LinuxFileSyscalls.NotFound) return false;
        throw new CommandException(
            CommandExitCode.Refused, "exists",
            $"cannot create {path}: {LinuxFileSyscalls.Describe(error)}; restore into another folder");
    }

    public static CommandException CreateExistsError(string path, string problem) => new(
        CommandExitCode.Refused, "exists",
        $"{path} {problem}, and will not be overwritten; move it away, or restore into another folder");
}
