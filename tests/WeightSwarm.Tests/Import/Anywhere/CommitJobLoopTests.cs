using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Jobs;
using WeightSwarm.Import.Anywhere.Searching;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A job publishes a part of a commit only if no absent holder has more.</summary>
public sealed class CommitJobLoopTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly RemoteCommit _commit = new();

    private string JournalPath => Path.Combine(_folder.FullName, "offers.json");

    [Theory]
    [InlineData("Listed", false, true)]
    [InlineData("Listed", true, false)]
    [InlineData("HasSent", false, true)]
    [InlineData("HasSent", true, true)]
    [InlineData("Refuted", false, false)]
    public async Task Run_AfterARestart_WaitsOnlyForAHolderThatMayStillSend(string state, bool answers, bool waits)
    {
        var (part, whole) = (_commit.CreateCopy(1, "a.bin"), _commit.CreateCopy(2, "a.bin", "b.bin"));
        new SourceJournal(JournalPath)
            .Record([SavedSource.From(whole) with { State = Enum.Parse<SourceTrust>(state) }]);
        List<FoundCopy> online = answers ? [part, whole] : [part];
        var loop = CreateLoop(online, _ => part);

        var error = await Record.ExceptionAsync(() => loop.RunAsync(online, CancellationToken.None));

        Assert.Equal(waits ? "waits for b.bin" : null, error?.Message);
    }

    [Fact]
    public void Journal_InTheReleasedFormat_IsRead()
    {
        File.WriteAllText(JournalPath, """
            {"Offers":[{"Key":"k","Paths":["b.bin"],"HasPlainRevision":true,"Licence":"MIT","State":1}],"Files":1}
            """);

        var journal = new SourceJournal(JournalPath);

        Assert.Equal(["b.bin"], journal.ListAwaited(arrived: [], isAbsent: _ => false));
        Assert.Equal("MIT", journal.Licence);
    }

    [Theory]
    [InlineData("README.md", 0, true)]
    [InlineData("README.md", 2, false)]
    [InlineData("b.bin", 29 * 24, true)]
    [InlineData("b.bin", 31 * 24, false)]
    public async Task Run_SenderLeftBeforeARestart_WaitsLongerForWeights(string path, int hours, bool waits)
    {
        var (part, journal) = (_commit.CreateCopy(1, "a.bin"), new SourceJournal(JournalPath));
        journal.Record([SavedSource.From(_commit.CreateCopy(2, path)) with { State = SourceTrust.HasSent }]);
        _ = journal.RecordWait(files: 1, hasAdvanced: false, TimeProvider.System.GetUtcNow().AddHours(-hours));
        var loop = CreateLoop([part], _ => part);

        var error = await Record.ExceptionAsync(() => loop.RunAsync([part], CancellationToken.None));

        Assert.Equal(waits ? $"waits for {path}" : null, error?.Message);
    }

    [Fact]
    public async Task Run_AnotherHolderAppears_DownloadsAgain()
    {
        new SourceJournal(JournalPath).Record([SavedSource.From(_commit.CreateCopy(2, "b.bin"))]);
        var loop = CreateLoop([_commit.CreateCopy(3, "a.bin", "b.bin")], copies => copies[0]);

        var collected = await loop.RunAsync([_commit.CreateCopy(1, "a.bin")], CancellationToken.None);

        Assert.Equal("a.bin b.bin", string.Join(' ', collected.Coverage.Paths));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private CommitJobLoop CreateLoop(List<FoundCopy> online, Func<List<FoundCopy>, FoundCopy> chooseSender) =>
        new(new SourceJournal(JournalPath), TimeProvider.System)
        {
            Search = _ => Task.FromResult(online),
            Download = (copies, _) => Task.FromResult(Collect(chooseSender(copies))),
            OnWaiting = paths => throw new TimeoutException($"waits for {string.Join(' ', paths)}"),
        };

    private CollectedCommit Collect(FoundCopy copy) =>
        new(copy.Coverage.Files, [], 0, _commit.Proof, copy.Coverage, copy);
}
