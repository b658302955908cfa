using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;
using RestoreProgress = WeightSwarm.Node.Export.Restore.RestoreProgress;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>ls --from</c> and <c>restore --from</c>, which run in this process and need no daemon.</summary>
internal static class OfflineDiskCommands
{
    public static Option<string[]> CreateOption() => new("--from")
    {
        Description = "Read these donated disks or folders directly, without a daemon, key or network",
        HelpName = "DISK",
        Arity = ArgumentArity.OneOrMore,
        AllowMultipleArgumentsPerToken = true,
    };

    public static async Task<ExitCode> ListAsync(string[] disks, bool verify, CliSession session)
    {
        List<string> warnings = [];
        var models = await RunAsync(session, warnings, report =>
            Task.FromResult(ModelCompletenessReport.List(disks, verify, report, warnings.Add, session.Cancellation)));
        OfflineDiskReport.Print(session, models, verify, warnings);
        return ExitCode.Ok;
    }

    /// <summary>
    /// Restores a model from donated disks into a folder, or verifies that folder. Adds read errors and damaged data to
    /// the warnings.
    /// </summary>
    /// <exception cref="CliException">The operation failed, or byte ranges are missing.</exception>
    public static async Task<RestoreResult> RestoreAsync(
        RestoreRequest request, string[] disks, List<string> warnings, CliSession session)
    {
        var started = session.Terminal.Clock.GetTimestamp();
        var writer = CliSession.IsRoot && !request.Verify
            ? RestoreTargetPermissions.Choose(request.Folder, false, session) : null;
        if (writer is { IsDenied: true, IsRootOnly: false }) throw writer.CreateDeniedError();
        // Recovery must also work onto a new disk, which only root can write to.
        var (user, restored) = writer is { IsDenied: true }
            ? (null, new RestoredFileOwnerChanger(request.Folder)) : (writer?.User, (RestoredFileOwnerChanger?)null);
        var (result, missing) = await RunAsync(session, warnings, report =>
            RestoreFromDisksHandler.RunAsync(request, disks, user, report, warnings.Add, session.Cancellation));
        if (Directory.Exists(request.Folder))
            restored?.TransferOwnership(result.Made, FileOwner.CurrentUserId, session.SudoUser?.Id ?? 0);
        if (missing.Count > 0) throw OfflineDiskReport.ExplainMissing(result, missing, session.Json ? warnings : []);
        result.Milliseconds = (ulong)session.Terminal.Clock.GetElapsedTime(started).TotalMilliseconds;
        return result;
    }

    private static async Task<T> RunAsync<T>(
        CliSession session, List<string> warnings, Func<Action<RestoreProgress>, Task<T>> work)
    {
        try
        {
            return await ProgressDisplay.ShowAsync(session.Terminal, report => Task.Run(() => work(at =>
                report($"{at.Phase} {Path.GetFileName(at.File)}", (ulong)at.Bytes, (ulong)at.TotalBytes))));
        }
        catch (CommandException e)
        {
            throw new CliException((ExitCode)e.Exit, e.Code, e.Message) { Details = session.Json ? warnings : [] };
        }
        finally
        {
            foreach (var warning in warnings) session.PrintHint($"Warning: {warning}");
        }
    }
}
