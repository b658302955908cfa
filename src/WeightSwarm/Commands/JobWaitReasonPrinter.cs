using System.Diagnostics;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Control.Replies;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// Prints why a download job is waiting when there is no progress bar, so that the command does not seem to hang.
/// Prints nothing with <c>--json</c>. Thread-safe.
/// </summary>
internal sealed class JobWaitReasonPrinter(CliSession session)
{
    // A shorter wait is an ordinary retry.
    private static readonly TimeSpan _minWait = TimeSpan.FromSeconds(3), _pollInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<uint, (string Reason, long Since, bool IsPrinted)> _waits = [];

    /// <summary>
    /// Asks the daemon what adding a model would do. That call reports no progress, so this method polls the daemon's
    /// jobs meanwhile and prints the reason for any delay.
    /// </summary>
    public static async Task<PreviewReply> PreviewAsync(DaemonConnection daemon, CliSession session, AddRequest request)
    {
        var printer = new JobWaitReasonPrinter(session);
        // The names of the dependencies are not known yet.
        bool MayBeOwn(JobInfo job) =>
            request.NeededFrom is not null || request.Path.Contains(job.Model, StringComparison.OrdinalIgnoreCase);
        using var call = daemon.Client.PreviewAsync(request, daemon.Streaming());
        while (!await call.ResponseAsync.EndsWithinAsync(_pollInterval, session.Terminal.Clock))
        {
            try
            {
                foreach (var job in (await daemon.Client.JobsAsync(new JobsRequest(), daemon.Unary())).Jobs)
                    if (job.Preview && MayBeOwn(job))
                        printer.Observe(job);
            }
            catch (RpcException)
            {
                // The preview reports a lost connection itself.
            }
        }
        return await call;
    }

    /// <summary>Records a job's state, and prints its reason for waiting once that has lasted a few seconds.</summary>
    public void Observe(JobInfo job)
    {
        if (session.Json) return;
        var reason = job.GetState() == JobState.Waiting ? job.Reason : "";
        lock (_lock)
        {
            if (!_waits.TryGetValue(job.Number, out var wait) || wait.Reason != reason)
                _waits[job.Number] = (reason, Stopwatch.GetTimestamp(), IsPrinted: reason.Length == 0);
            else if (!wait.IsPrinted && Stopwatch.GetElapsedTime(wait.Since) >= _minWait)
            {
                _waits[job.Number] = wait with { IsPrinted = true };
                session.PrintMessage($"{job.Model} is waiting: {reason}");
            }
        }
    }
}
