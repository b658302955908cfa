using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>Runs test restores one at a time, and records their results.</summary>
public sealed class TestRestoreService(
    ModelRestorer restorer, CommitReadTest test, TestRestoreHistoryStore history, Clock clock,
    IRequiredFileVerifier files) : IDisposable
{
    private readonly SemaphoreSlim _running = new(1, 1);

    /// <summary>Picks a model uniformly at random, and returns the commit that its name gives.</summary>
    /// <exception cref="CommandException">There are no models.</exception>
    public static ModelCommit PickRandom(IReadOnlyList<CatalogueEntry> entries) => entries.Count > 0
        ? entries[Random.Shared.Next(entries.Count)].GetLatestCommit()
        : throw new CommandException(
            ErrorCode.NoSuchModel, "no models are catalogued yet, so there is nothing to test");

    /// <summary>Test-restores a model. A failure is recorded and rethrown; a cancelled run is not recorded.</summary>
    /// <exception cref="CommandException">The model cannot be restored now.</exception>
    public async Task<TestRestoreResult> RunAsync(
        ModelCommit commit, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        if (!_running.Wait(0, CancellationToken.None))
            throw new CommandException(ErrorCode.Busy, "another test restore is running; wait for it to finish");
        var started = clock.Now;
        try
        {
            var warning = await restorer.RunUntilStoppedAsync(
                commit, token => test.RunAsync(commit, report, token), cancellation);
            await VerifyLocalFilesAsync(commit, cancellation);
            var result = Record(commit, started, commit.Bytes, ok: true, "ok");
            return result with { ProofProblem = PlainText.Sanitise(warning) };
        }
        catch (CommandException e) when (e.Code != ErrorCode.Stopping)
        {
            Record(commit, started, 0, ok: false, e.Code.ToName());
            throw;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Record(commit, started, 0, ok: false,
                Disk.Classify(e) == DiskError.Full ? ErrorCode.NoSpace.ToName() : ErrorCode.Failure.ToName());
            throw;
        }
        finally
        {
            _running.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _running.Dispose();

    /// <summary>Fails if a file of the commit is bad here and stays so: a restore reads only one copy.</summary>
    private async Task VerifyLocalFilesAsync(ModelCommit commit, CancellationToken cancellation)
    {
        foreach (var bad in await files.VerifyAsync(commit.ModelId, cancellation))
            if (!bad.IsRepaired && (bad.File?.Commit is not { } owner || owner.Revision == commit.Revision))
                throw new CommandException(
                    ErrorCode.VerificationFailed,
                    $"{commit.Model} can be restored now, but in {bad.Path}, {bad.Describe()}");
    }

    private TestRestoreResult Record(ModelCommit commit, Instant started, long bytes, bool ok, string outcome)
    {
        var record = new TestRestoreResult(
            commit.ModelId, started.UnixMs, clock.Now.Since(started), bytes, ok, outcome);
        history.Add(record);
        return record;
    }
}
