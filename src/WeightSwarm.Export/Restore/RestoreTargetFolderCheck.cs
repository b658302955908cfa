using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Checks the existing contents of a restore's target folder. Files there are kept or cause an error, but are never
/// replaced.
/// </summary>
internal static class RestoreTargetFolderCheck
{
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
            ErrorCode.Exists,
            $"cannot create {path}: {LinuxFileSyscalls.Describe(error)}; restore into another folder");
    }

    /// <exception cref="CommandException">The target is a file.</exception>
    public static void RequireFolder(string folder)
    {
        if (File.Exists(folder))
            throw new CommandException(ErrorCode.NotAFolder, $"{folder} is a file; specify a folder to restore into");
    }

    public static CommandException CreateDiffersError(string path) =>
        CreateExistsError(path, "exists with contents that differ from the model's");

    private static CommandException CreateExistsError(string path, string problem) => new(
        ErrorCode.Exists,
        $"{path} {problem}, and will not be overwritten; move it away, or restore into another folder");
}
