using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Export.Restore;

/// <summary>Runs test restores one at a time, each in a temporary folder, and records their results.</summary>
public sealed class TestRestoreService(
    ModelRestorer restorer, StateFolder state, TestRestoreHistoryStore history, IVolumeInspector volumes, Clock clock,
    IRequiredFileVerifier files) : IHostedService, IDisposable
{
    private readonly SemaphoreSlim _running = new(1, 1);

    /// <summary>
    /// Picks a model uniformly at random from those that fit in the free space of <paramref name="into"/> (the state
    /// folder if empty), and returns the commit that its name gives.
    /// </summary>
    /// <exception cref="CommandException">There are no models, or none fits.</exception>
    public ModelCommit PickRandom(IReadOnlyList<CatalogueEntry> entries, string into)
    {
        if (entries.Count == 0)
            throw new CommandException(
                ErrorCode.NoSuchModel, "no models are catalogued yet, so there is nothing to test");
        var folder = into.Length > 0 ? into : state.FolderPath;
        var free = volumes.GetVolume(folder)?.FreeBytes ?? long.MaxValue;
        var fitting = entries.Select(e => e.GetLatestCommit()).Where(e => e.Bytes <= free).ToArray();
        if (fitting.Length == 0)
            throw new CommandException(
                ErrorCode.NoSpace,
                $"no catalogued model fits in the {ByteSize.Format(free)} free in {folder}; choose a " +
                "folder on another volume with --into DIR");
        return fitting[Random.Shared.Next(fitting.Length)];
    }

    /// <summary>
    /// Test-restores a model in a temporary folder under <paramref name="into"/> (empty: the state folder). A failure
    /// is recorded and rethrown; a cancelled run is not recorded.
    /// </summary>
    /// <exception cref="CommandException">The model cannot be restored now.</exception>
    public async Task<TestRestoreResult> RunAsync(
        ModelCommit commit, string into, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        if (!_running.Wait(0, CancellationToken.None))
            throw new CommandException(ErrorCode.Busy, "another test restore is running; wait for it to finish");
        try
        {
            RemoveLeftovers();
            var folder = into.Length == 0 ? OwnFolder : Path.Combine(into, $".weightswarm-drill-{Guid.NewGuid():N}");
            return await RestoreAndRecordAsync(commit, folder, report, cancellation);
        }
        finally
        {
            _running.Release();
        }
    }

    /// <summary>Removes the files left behind if the daemon was killed during a restore.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            RemoveLeftovers();
            if (DownloadedPieceBuffer.GetParentFolder(state) is var buffers && Directory.Exists(buffers))
                Directory.Delete(buffers, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Do not fail startup: the next test restore will hit the same error and report it.
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _running.Dispose();

    private string OwnFolder => Path.Combine(state.FolderPath, "drill");

    private void RemoveLeftovers()
    {
        if (Directory.Exists(OwnFolder)) Directory.Delete(OwnFolder, recursive: true);
    }

    private async Task<TestRestoreResult> RestoreAndRecordAsync(
        ModelCommit commit, string folder, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        var started = clock.Now;
        try
        {
            // A test restore checks what would survive the loss of the download origin.
            var request = new RestoreJob(commit, folder, [], SwarmOnly: true);
            var outcome = await restorer.RestoreAsync(request, report, cancellation);
            await VerifyLocalFilesAsync(commit, cancellation);
            var result = Record(commit, started, outcome.Bytes, ok: true, "ok");
            return result with { ProofProblem = PlainText.Sanitise(outcome.Proof?.Problem ?? "") };
        }
        catch (CommandException e) when (e.Code != ErrorCode.Stopping)
        {
            Record(commit, started, 0, ok: false, e.Code.ToName());
            throw;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TorrentEngineException)
        {
            Record(commit, started, 0, ok: false,
                Disk.Classify(e) == DiskError.Full ? ErrorCode.NoSpace.ToName() : ErrorCode.Failure.ToName());
            throw;
        }
        finally
        {
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }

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
