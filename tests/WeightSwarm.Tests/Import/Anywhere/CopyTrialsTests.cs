using System.Net;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>How long each copy is tried, and whose data is kept.</summary>
public sealed class CopyTrialsTests
{
    private readonly ScriptedDownload _download = new();

    [Fact]
    public async Task Run_StalledTorrentFirst_YieldsToTheNextAndIsDeleted()
    {
        var (stalled, honest) = (CreateCopy(1, "false"), CreateCopy(3, "real"));
        _download.Outcomes[honest] = Task.CompletedTask;

        await RunAsync(stalled, CreateCopy(2, "false"), honest);

        Assert.Equal([stalled, honest], _download.Tried);
        Assert.Contains(stalled.Commit.ModelId, _download.Discarded);
    }

    [Fact]
    public async Task Run_AllStalled_GivesUpAfterThreeRoundsAndKeepsTheData()
    {
        var error = await Assert.ThrowsAsync<CommandException>(() => RunAsync(CreateCopy(1, "a"), CreateCopy(2, "b")));

        Assert.Equal((ErrorCode.NoSeeder, 6), (error.Code, _download.Tried.Count));
        Assert.Empty(_download.Discarded);
    }

    [Fact]
    public async Task Run_FalseFileListWithTheRealTorrent_KeepsItsDataForTheHonestHolder()
    {
        var (liar, honest) = (CreateCopy(1, "real"), CreateCopy(2, "real"));
        liar = liar with { Commit = new(liar.Commit.Entry with { ManifestHash = default }) };
        _download.Outcomes[liar] = Fail(ErrorCode.VerificationFailed);
        _download.Outcomes[honest] = Fail(ErrorCode.NoSpace);

        var error = await Assert.ThrowsAsync<CommandException>(() => RunAsync(liar, honest));

        Assert.Equal(ErrorCode.NoSpace, error.Code);
        Assert.Empty(_download.Discarded);
    }

    [Fact]
    public async Task Run_FalseFileListAfterAnHonestFailure_KeepsTheDataForTheNextRun()
    {
        var (liar, honest) = (CreateCopy(1, "real"), CreateCopy(2, "real"));
        liar = liar with { Commit = new(liar.Commit.Entry with { ManifestHash = default }) };
        _download.Outcomes[liar] = Fail(ErrorCode.VerificationFailed);
        _download.Outcomes[honest] = Fail(ErrorCode.NoMetainfo);

        await Assert.ThrowsAsync<CommandException>(() => RunAsync(honest, liar));

        Assert.Empty(_download.Discarded);
    }

    [Fact]
    public async Task Run_JobCancelledByItsOwner_TriesNoOtherCopy()
    {
        var first = CreateCopy(1, "a");
        _download.Outcomes[first] = Fail(ErrorCode.Cancelled);

        await Assert.ThrowsAsync<CommandException>(() => RunAsync(first, CreateCopy(2, "b")));

        Assert.Equal([first], _download.Tried);
    }

    private static Task Fail(ErrorCode code) =>
        Task.FromException(new CommandException(CommandExitCode.Failure, code, $"{code}"));

    private static FoundCopy CreateCopy(int host, string torrent)
    {
        var address = IPEndPoint.Parse($"45.{host}.1.1:6890");
        return new(address, address, new SparseModel(torrent, [1], 1 << 30).Entry.FirstCommit, new(0, [], true, []));
    }

    private Task<FoundCopy> RunAsync(params FoundCopy[] copies) =>
        new CopyTrials<FoundCopy>(_download, TimeSpan.FromMilliseconds(1), TimeProvider.System)
            .RunAsync(copies, CancellationToken.None);

    /// <summary>A copy without an outcome sends one byte, and then nothing.</summary>
    private sealed class ScriptedDownload : ICopyDownload<FoundCopy>
    {
        public Dictionary<FoundCopy, Task> Outcomes { get; } = [];

        public List<FoundCopy> Tried { get; } = [];

        public List<Hash256> Discarded { get; } = [];

        public long? ReceivedBytes => 1;

        public async Task<FoundCopy> RunAsync(
            FoundCopy copy, IReadOnlyList<IPEndPoint> seeders, CancellationToken cancellation)
        {
            Tried.Add(copy);
            await Outcomes.GetValueOrDefault(copy, new TaskCompletionSource().Task).WaitAsync(cancellation);
            return copy;
        }

        public Task DiscardAsync(Hash256 torrent)
        {
            Discarded.Add(torrent);
            return Task.CompletedTask;
        }
    }
}
