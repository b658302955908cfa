using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

public sealed class OwnerDeadlinesTests : IAsyncLifetime
{
    private const long DayMs = 86_400_000;
    private readonly ReplicaRig _rig = new();

    private DonationLedger Ledger => _rig.Get<DonationLedger>();
    private DonationStatus Status => Ledger.GetStatus(_rig.Donation.Id)!;
    private long NowMs => _rig.Store.Deadlines.StartTimer();

    public async ValueTask InitializeAsync() => await _rig.HoldAsync(0, 1);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Preview_NamesALastCopy_AndSetsNoDeadline()
    {
        Ledger.Donate(0, _rig.Donation.Path);

        var effects = await _rig.Get<IReplicaOperations>().PreviewDeadlineAsync([_rig.Donation.Path]);

        Assert.Equal(_rig.Key.Model, Assert.Single(effects.Lost));
        Assert.Null(Status.Donation.DeadlineMs);
    }

    [Fact]
    public async Task SmallerQuota_ThatIsMet_EndsItsDeadline()
    {
        Ledger.Donate(5_000_000, _rig.Donation.Path, NowMs + DayMs);
        await _rig.TickAsync();
        Assert.Null(Status.Donation.DeadlineMs);
    }

    [Fact]
    public async Task SmallerQuota_CoversOnlyTheExcessAtTheTime()
    {
        Ledger.Donate(Status.UsedBytes - 1_000, _rig.Donation.Path, NowMs + DayMs);
        await File.WriteAllBytesAsync(_rig.At("donation/models/mine.gguf"), new byte[1_000_000]);
        await Ledger.RecountAsync(_rig.Donation.Id, CancellationToken.None);
        Assert.Equal(1_000, Assert.Single(await GetDemandsAsync()).Bytes);

        // Without a planner, only a model outside the catalogue is released.
        await _rig.SetListingAsync(ListingState.WithdrawnByCurator);
        await _rig.TickAsync(2 * DayMs);
        await _rig.TickUntilAsync(() => Status.Donation.DeadlineMs is null, "the deadline to end");

        Assert.Equal(1, _rig.Loaded.Held.Count);
    }

    [Fact]
    public async Task SmallerQuota_WhoseBlocksAreNeverFreed_ErasesOnlyTheExcess()
    {
        // No hole is punched in a file with another link.
        Assert.True(HardLink.TryCreate(_rig.GetFilePath("a"), _rig.At("snapshot"), 5 * ScrubbedModel.Piece));
        await _rig.SetListingAsync(ListingState.WithdrawnByCurator);
        var before = Status.UsedBytes;

        await SetDeadlineAsync(excessBytes: 1_000);
        await PassDeadlineAsync();

        Assert.Equal([1], _rig.Loaded.Held.Slices);
        Assert.Equal(before - 4 * ScrubbedModel.Piece, Status.UsedBytes);
    }

    [Fact]
    public async Task LastCopy_OutsideThePreview_GoesOnlyAfterANewPreview()
    {
        await _rig.RecordManyAsync(1);
        await _rig.TickAsync();
        await _rig.SetListingAsync(ListingState.Local);
        var (operations, table) = (_rig.Get<IReplicaOperations>(), _rig.Get<ReplicaTable>());
        var smaller = table.Models.Keys.Single(model => model != _rig.Key.Model);
        await Ledger.RecountAsync(_rig.Donation.Id, CancellationToken.None);
        await SetDeadlineAsync(excessBytes: 1_000);
        Assert.Matches("LOST .*: org/model@r1$", Assert.Single(operations.DeadlinePreview));

        _rig.Store.Pins.Set(smaller, isPinned: true);
        await _rig.TickAsync(2 * DayMs);
        await _rig.TickUntilAsync(
            () => operations.DeadlinePreview.Any(text => text.Contains("keeps", StringComparison.Ordinal)), "a notice");
        await _rig.TickAsync();
        Assert.Empty(_rig.ListErasures());

        await SetDeadlineAsync(excessBytes: 1_000);
        await PassDeadlineAsync();
        Assert.Equal((1, 1), (_rig.Loaded.Held.Count, table.Models[smaller].Held.Count));
    }

    [Fact]
    public async Task Recount_AfterAChange_DoesNotReadTheOtherModels()
    {
        const int Models = 100;
        await _rig.RecordManyAsync(Models);
        await _rig.ResumeAsync();
        var (accesses, isCounting) = (0, new AsyncLocal<bool>());
        _rig.Donation.Disk.BeforeAccess = _ => accesses += isCounting.Value ? 1 : 0;
        isCounting.Value = true;

        await Ledger.RecountAllAsync(_rig.Donation.Id, CancellationToken.None);
        Assert.InRange(Interlocked.Exchange(ref accesses, 0), Models, int.MaxValue);
        _rig.Loaded.Folders[0].Scan.Changes++;
        await Ledger.RecountAsync(_rig.Donation.Id, CancellationToken.None);

        Assert.InRange(accesses, 1, Models / 2);
    }

    [Fact]
    public async Task Drain_DoesNotCoverALaterModel()
    {
        _rig.Store.Values.Drain.Save(new NodeDrainRequest(NowMs, NowMs));
        await _rig.RecordManyAsync(1);
        await _rig.TickAsync();

        var demands = await GetDemandsAsync(isDraining: true);

        Assert.Equal((2, null), (demands[0].From.Count, demands[0].DeadlineUnixMs));
        Assert.Equal([_rig.Key.Model], demands[1].From.Keys);
    }

    [Fact]
    public async Task Drain_ThatFinishesWithProofs_EndsItsDeadline()
    {
        _rig.Store.Values.Drain.Save(new NodeDrainRequest(NowMs, NowMs + DayMs));
        _rig.Release(0, ReleaseReason.Drain);
        await _rig.TickAsync();
        Assert.NotNull(_rig.Store.Values.Drain.Get()!.DeadlineMs);

        _rig.Release(1, ReleaseReason.Drain);
        await _rig.TickUntilAsync(() => _rig.Store.Values.Drain.Get() is { DeadlineMs: null }, "the deadline to end");
    }

    [Fact]
    public async Task Drain_DoesNotCoverADiskThatWasAbsentAtTheDeadline()
    {
        _rig.Store.Values.Drain.Save(new NodeDrainRequest(NowMs, NowMs + DayMs));
        Directory.Move(_rig.Donation.Path, _rig.At("drawer"));
        await _rig.TickAsync(2 * DayMs);
        Directory.Move(_rig.At("drawer"), _rig.Donation.Path);
        await _rig.TickAsync();

        Assert.Null(Assert.Single(await GetDemandsAsync(isDraining: true)).DeadlineUnixMs);
    }

    [Fact]
    public async Task DeadlineThatHasReleasedSlices_SurvivesALateMount()
    {
        Ledger.Donate(0, _rig.Donation.Path, NowMs);
        _rig.ReleaseUnproven(1, ReleaseReason.Drain);
        await _rig.TickAsync();

        Directory.Move(_rig.Donation.Path, _rig.At("drawer"));
        await _rig.TickAsync();

        Assert.NotNull(Status.Donation.DeadlineMs);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public async Task TwoDeadlines_TheEarlierWins(int donationDays, int drainDays)
    {
        Ledger.Donate(0, _rig.Donation.Path, NowMs + donationDays * DayMs);
        _rig.Store.Values.Drain.Save(new NodeDrainRequest(NowMs, NowMs + drainDays * DayMs));
        Assert.Equal(NowMs + DayMs, (await GetDemandsAsync(isDraining: true))[^1].DeadlineUnixMs);
    }

    [Theory]
    [InlineData(-DayMs, false)]
    [InlineData(DayMs, true)]
    public async Task DeadlinesOfAnOlderVersion_StayOnlyIfTheyAreAhead(long inMs, bool isKept)
    {
        Ledger.Donate(1_000, _rig.Donation.Path, NowMs + inMs);
        _rig.Store.Values.Drain.Save(new NodeDrainRequest(NowMs, NowMs + inMs));
        _rig.Get<OwnerDeadlines>().Exempt(_rig.Key.Model);
        _rig.Store.Donations.SaveOrderedBytes(_rig.Donation.Id, 0);

        await _rig.TickAsync();

        Assert.Equal(isKept, Status.Donation.DeadlineMs is not null);
        Assert.Equal(isKept, _rig.Store.Values.Drain.Get()!.DeadlineMs is not null);
    }

    private Task<DonateResult> SetDeadlineAsync(long excessBytes) => _rig.Get<IReplicaOperations>()
        .ChangeDonationAsync(Status.UsedBytes - excessBytes, _rig.Donation.Path, NowMs + DayMs);

    private async Task PassDeadlineAsync()
    {
        await _rig.TickAsync(2 * DayMs);
        await _rig.TickUntilAsync(() => Status.Donation.DeadlineMs is null, "the deadline to end");
    }

    private Task<List<FreeUpSpaceRequest>> GetDemandsAsync(bool isDraining = false) => _rig.Queue.InvokeAsync(_ =>
    {
        var table = _rig.Get<ReplicaTable>();
        var demand = SpaceToFreeCalculator.Compute(Status, 0, isDraining, id => table.GetHeldSlices(id))!;
        return Task.FromResult(_rig.Get<OwnerDeadlines>().Apply(Status, demand));
    });
}
