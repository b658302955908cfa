using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;
using static WeightSwarm.Tests.Import.Anywhere.TestCommit;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>Which copy is asked for which file, and for how long. A fuller copy is tried first.</summary>
public sealed class CommitDownloaderTests : IDisposable
{
    private readonly TestCommit _commit = new();
    private readonly ScriptedHolders _world;

    public CommitDownloaderTests() => _world = new ScriptedHolders(_commit.Query);

    private ScriptedHolder Whole => Hold(1, "whole");

    private ScriptedHolder Cache => Hold(2, "cache", First, Second, "config.json");

    private ScriptedHolder Texts => Hold(3, "texts", "README.md", "config.json", "notes/a.md");

    public void Dispose() => _world.Dispose();

    [Fact]
    public async Task Run_PartialCopies_TakesEachFileOnceAndSmallOnesFirst()
    {
        var result = await _world.CollectAsync(Cache, Texts);

        Assert.True(result.Coverage.HasWanted);
        Assert.Equal($"config.json README.md notes/a.md {First} {Second}", string.Join(' ', _world.Sent));
        Assert.Equal(Cache.Copy.Holder, result.Source!.Holder);
    }

    [Fact]
    public async Task Run_Again_ProvesTheFilesOfAHolderThatIsGoneAndFetchesNothingTwice()
    {
        await _world.CollectAsync(Texts);
        var second = await _world.CollectAsync(Cache);
        var third = await _world.CollectAsync(Whole);

        Assert.True(second.Coverage.HasWanted);
        Assert.Equal((5, 5, 0), (_world.Sent.Count, third.Files.Length, third.Created.Length));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(100_000)]
    public async Task Run_LiarThatCompletesNothing_Yields(long trickle)
    {
        var result = await _world.CollectAsync(Whole with { Read = _ => null, Trickle = trickle }, Cache, Texts);

        Assert.True(result.Coverage.HasWanted);
        Assert.InRange(_world.Seconds, 12, 26);
    }

    [Fact]
    public async Task Run_CopiesWithDifferentSlices_CompleteEachOther()
    {
        var result = await _world.CollectAsync(
            Whole with { Read = path => path == First ? null : Read(path) },
            Cache with { Read = path => path == First ? Read(path) : null });

        Assert.Equal((true, 5), (result.Coverage.HasWanted, _world.Sent.Count));
    }

    [Fact]
    public async Task Run_FalseSmallFile_CostsOnlyThatFile()
    {
        var result = await _world.CollectAsync(Whole with { Read = path => Read(path.Replace("READ", "FEED")) });

        Assert.Equal("README.md", Assert.Single(result.Coverage.MissingWanted));
        Assert.False(File.Exists(Path.Combine(_world.Folder, "README.md")));
    }

    [Fact]
    public async Task Run_PointerInsteadOfWeights_IsRejected()
    {
        var pointer = CreatePointer(First);
        var copy = _commit.CreateListedCopy(1, "a", [new(First, pointer.Length, Hash256.Compute(pointer), default)]);

        await AssertFailsAsync(ErrorCode.VerificationFailed, new ScriptedHolder(copy) { Read = CreatePointer });
    }

    [Fact]
    public async Task Run_FalseSizeThatDoesNotFit_DoesNotFailTheOtherFiles()
    {
        var liar = _commit.CreateListedCopy(1, "a", [new ManifestFile("README.md", 90_000_000, default, default)]);

        Assert.Equal(3, (await _world.CollectAsync(new ScriptedHolder(liar), Cache)).Files.Length);
    }

    [Theory]
    [InlineData(ErrorCode.VerificationFailed)]
    [InlineData(ErrorCode.NoMetainfo)]
    [InlineData(ErrorCode.Disk)]
    public async Task Run_ErrorOfOneHolder_DoesNotCondemnAnotherWithTheSameTorrent(ErrorCode code) =>
        Assert.True((await _world.CollectAsync(Whole with { Error = code }, Hold(2, "whole"))).Coverage.HasWanted);

    [Fact]
    public Task Run_JobCancelledByItsOwner_TriesNoOtherCopy() =>
        AssertFailsAsync(ErrorCode.Cancelled, Whole with { Error = ErrorCode.Cancelled }, Hold(2, "whole"));

    [Theory]
    [InlineData("whole")]
    [InlineData("another")]
    public async Task Run_HolderAtANewAddressAfterAnOutage_IsUsedWithinHalfAMinute(string torrent)
    {
        _world.IsDhtDown = at => at is > 60 and < 200;

        var result = await _world.CollectAsync(
            Whole with { IsOnline = at => at < 3 }, Hold(2, torrent) with { IsOnline = at => at > 300 });

        Assert.Equal((true, 5), (result.Coverage.HasWanted, _world.Sent.Count));
        Assert.InRange(_world.Seconds, 300, 330);
    }

    [Fact]
    public async Task Run_HolderLeavesForGood_KeepsItsFilesAfterAQuarterOfAnHour()
    {
        Assert.Equal(2, (await _world.CollectAsync(Whole with { IsOnline = at => at < 3 })).Files.Length);
        Assert.InRange(_world.Seconds, 900, 910);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public async Task Run_HoldersThatCompleteNothing_FailAfterAMinute(long trickle)
    {
        var first = Whole with { Read = _ => null, Trickle = trickle };

        await AssertFailsAsync(ErrorCode.NoSeeder, first, Hold(2, "whole") with { Read = _ => null });
        Assert.InRange(_world.Seconds, 60, 65);
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public async Task Run_SilentAddress_IsWaitedForOnlyWithASecondReason(bool hasTimeout, bool lacksWeights, bool waits)
    {
        if (hasTimeout) _world.UserTimeout = TimeSpan.FromMinutes(5);
        var partial = lacksWeights ? Texts : Hold(2, "most", First, Second, "config.json", "notes/a.md");

        var result = await _world.CollectAsync(partial, Whole with { IsOnline = at => at > 100 });

        Assert.Equal(waits, result.Coverage.HasWanted);
    }

    [Fact]
    public async Task Run_NothingFound_WaitsOnlyWithATimeout()
    {
        var late = Whole with { IsOnline = at => at > 100 };

        await AssertFailsAsync(ErrorCode.NotFound, late);
        _world.UserTimeout = TimeSpan.FromMinutes(5);

        Assert.True((await _world.CollectAsync(late)).Coverage.HasWanted);
    }

    [Fact]
    public async Task Run_HolderTooSlowForTheFirstSearch_IsAskedAgain()
    {
        _world.SlowUntil = 10;

        Assert.True((await _world.CollectAsync(Whole)).Coverage.HasWanted);
    }

    [Fact]
    public async Task Run_UsersOwnFile_IsAConflictOnlyIfACopyOffersIt()
    {
        ScriptedHolders.Write(_world.Folder, "README.md", Read("mine"));

        Assert.Equal(3, (await _world.CollectAsync(Cache)).Files.Length);
        await AssertFailsAsync(ErrorCode.Exists, Whole);
    }

    private ScriptedHolder Hold(int host, string torrent, params string[] paths) =>
        new(_commit.CreateCopy(host, torrent, paths));

    private async Task AssertFailsAsync(ErrorCode code, params ScriptedHolder[] holders) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<CommandException>(() => _world.CollectAsync(holders))).Code);
}
