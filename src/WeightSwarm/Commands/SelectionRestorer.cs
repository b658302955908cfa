using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>Restores or verifies all selections that a name covers, one after another and in one folder.</summary>
internal static class SelectionRestorer
{
    /// <summary>Runs the request, and one more for each selection that its result lists. Returns the totals.</summary>
    /// <exception cref="CommandException">A further selection failed. The remaining ones were still tried.</exception>
    public static async Task<RestoreResult> RunAsync(
        RestoreRequest request, CliSession session, Func<RestoreRequest, Task<RestoreResult>> run)
    {
        var total = await run(request);
        if (request.Drill || total.Model.OtherSelections.Count == 0) return total;
        CommandException? failure = null;
        foreach (var other in total.Model.OtherSelections)
        {
            try
            {
                Add(total, await run(new RestoreRequest
                {
                    Model = other.Model,
                    Files = { other.Files },
                    Folder = request.Folder,
                    Verify = request.Verify,
                }));
            }
            catch (Exception e)
                when (e is CommandException or RpcException && !session.Cancellation.IsCancellationRequested)
            {
                failure ??= e as CommandException ?? DaemonErrorMapper.From((RpcException)e);
            }
        }
        if (failure is not null)
        {
            if (!request.Verify) session.PrintHint($"Only some files of {total.Model.Name} are in {total.Folder}.");
            throw failure;
        }
        // Both identify the files of the first selection only.
        (total.Model.Revision, total.Model.Selection) = (total.Model.Revision.Split('+')[0], "");
        return total;
    }

    internal static void Add(RestoreResult total, RestoreResult next)
    {
        total.Files += next.Files;
        total.FilesKept += next.FilesKept;
        total.Bytes += next.Bytes;
        total.BytesFetched += next.BytesFetched;
        total.Milliseconds += next.Milliseconds;
        total.Verdicts.Add(next.Verdicts);
        total.Model.Warnings.Add(next.Model.Warnings.Except(total.Model.Warnings).ToList());

        // The result may claim a commit only if every selection was proven to match it.
        if (GitCommitProofReport.HasWrongFile(total)) return;
        if (next.Proof is { Problem.Length: > 0 }) total.Proof = next.Proof;
        else if (total.Proof is { Problem.Length: 0 } proof && proof.Commit != next.Proof?.Commit) total.Proof = null;
    }
}
