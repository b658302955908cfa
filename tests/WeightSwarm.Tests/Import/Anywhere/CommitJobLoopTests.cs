using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Jobs;
using WeightSwarm.Import.Anywhere.Searching;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A job publishes a part of a commit only if no absent holder has more.</summary>
public sealed class CommitJobLoopTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly OfferedCommit _commit = new();

    private string OffersPath => Path.Combine(_folder.FullName, "offers.json");

    [Theory]
    [InlineData("Listed", false, true)]
    [InlineData("Listed", true, false)]
    [InlineData("HasSent", false, true)]
    [InlineData("HasSent", true, true)]
    [InlineData("Refuted", false, false)]
    public async Task Run_AfterARestart_WaitsOnlyForAHolderThatMayStillSend(string state, bool answers, bool waits)
    {
        var (part, whole) = (_commit.CreateCopy(1, "a.bin"), _commit.CreateCopy(2, "a.bin", "b.bin"));
        new OfferJournal(OffersPath).Record([SavedOffer.From(whole) with { State = Enum.Parse<OfferTrust>(state) }]);
        List<FoundCopy> online = answers ? [part, whole] : [part];
        var loop = CreateLoop(online, _ => part);

        var error = await Record.ExceptionAsync(() => loop.RunAsync(online, CancellationToken.None));

        Assert.Equal(waits ? "waits for b.bin" : null, error?.Message);
    }

    [Theory]
    [InlineData("README.md", 0, true)]
    [InlineData("README.md", 2, false)]
    [InlineData("b.bin", 29 * 24, true)]
    [InlineData("b.bin", 31 * 24, false)]
    public async Task Run_SenderLeftBeforeARestart_WaitsLongerForWeights(string path, int hours, bool waits)
    {
        var (part, journal) = (_commit.CreateCopy(1, "a.bin"), new OfferJournal(OffersPath));
        journal.Record([SavedOffer.From(_commit.CreateCopy(2, path)) with { State = OfferTrust.HasSent }]);
        _ = journal.RecordWait(files: 1, hasAdvanced: false, TimeProvider.System.GetUtcNow().AddHours(-hours));
        var loop = CreateLoop([part], _ => part);

        var error = await Record.ExceptionAsync(() => loop.RunAsync([part], CancellationToken.None));

        Assert.Equal(waits ? $"waits for {path}" : null, error?.Message);
    }

    [Fact]
    public async Task Run_AnotherHolderAppears_DownloadsAgain()
    {
        new OfferJournal(OffersPath).Record([SavedOffer.From(_commit.CreateCopy(2, "b.bin"))]);
        var loop = CreateLoop([_commit.CreateCopy(3, "a.bin", "b.bin")], copies => copies[0]);

        var collected = await loop.RunAsync([_commit.CreateCopy(1, "a.bin")], CancellationToken.None);

        Assert.Equal("a.bin b.bin", string.Join(' ', collected.Coverage.Paths));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private CommitJobLoop CreateLoop(List<FoundCopy> online, Func<List<FoundCopy>, FoundCopy> chooseSender) =>
        new(new OfferJournal(OffersPath), TimeProvider.System)
        {
            Search = _ => Task.FromResult(online),
            Download = (copies, _) => Task.FromResult(Collect(chooseSender(copies))),
            OnWaiting = paths => throw new TimeoutException($"waits for {string.Join(' ', paths)}"),
        };

    private CollectedCommit Collect(FoundCopy copy) =>
        new(copy.Coverage.Files, [], 0, _commit.Proof, copy.Coverage, copy);
}
