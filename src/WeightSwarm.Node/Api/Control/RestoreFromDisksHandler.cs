using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>restore --from</c> in the caller's process, with the same result type as the daemon.</summary>
public static class RestoreFromDisksHandler
{
    /// <summary>
    /// Restores a model from the given disks into a folder or, with <c>request.Verify</c>, only verifies that folder.
    /// Accesses the folder with the permissions of <c>user</c>, unless that is null. If the disks lack some data,
    /// <c>Missing</c> lists its byte ranges, and only the model and folder are set in <c>Result</c>.
    /// </summary>
    /// <exception cref="CommandException">The request cannot be carried out.</exception>
    /// <exception cref="IOException">The target's disk fails.</exception>
    public static async Task<(RestoreResult Result, IReadOnlyList<MissingFileRange> Missing)> RunAsync(
        RestoreRequest request, IReadOnlyList<string> disks, UnixUser? user,
        Action<Export.Restore.RestoreProgress> report, Action<string> warn, CancellationToken cancellation)
    {
        if (!Path.IsPathRooted(request.Folder))
            throw CommandException.Usage("bad-path", $"the folder '{request.Folder}' is not an absolute path");
        var globs = request.Files.Select(RestoreHandler.ParseGlob).ToImmutableArray();
        var restorer = OfflineDiskRestorer.Open(request.Model, disks, report, warn, cancellation);
        var model = ModelReplyMapper.Map(null, [restorer.Entry])[0];
        using var rights = UnixUserImpersonation.Become(user);
        if (request.Verify)
        {
            var (verdicts, proof) = await restorer.VerifyAsync(request.Folder, globs, cancellation);
            return (new(RestoreHandler.MapVerdicts(request.Folder, verdicts, proof)) { Model = model }, []);
        }
        try
        {
            var (outcome, missing) = await restorer.RestoreAsync(request.Folder, globs, cancellation);
            if (outcome is null) return (new RestoreResult { Model = model, Folder = request.Folder }, missing);
            return (new(RestoreHandler.MapOutcome(request.Folder, outcome)) { Model = model }, []);
        }
        catch (IOException e) when (DiskErrorClassifier.IsNoSpace(e))
        {
            throw new CommandException(
                CommandExitCode.NoSpace, "no-space",
                $"the volume of {request.Folder} is full; free some space and run the same command to resume");
        }
    }
}
