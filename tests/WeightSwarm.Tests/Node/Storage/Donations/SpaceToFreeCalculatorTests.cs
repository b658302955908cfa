using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Tests.Node.Storage.Donations;

public sealed class SpaceToFreeCalculatorTests
{
    private static readonly Donation _donation =
        new(Guid.NewGuid(), "/donation", QuotaBytes: 1000, ReserveBytes: 50, CreatedMs: 1, Returning: false);

    private static readonly ImmutableSortedDictionary<Hash256, SliceSet> _held =
        ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(Hash256.Compute("model"u8), SliceSet.All(3));

    private static DonationStatus CreateStatus(
        long used = 900, long free = 500, Donation? donation = null,
        DonationState state = DonationState.Present) =>
        new(donation ?? _donation, state, null, used, 0, free, 0);

    private static FreeUpSpaceRequest? ComputeDemand(
        DonationStatus status, long trash = 0, bool isDraining = false) =>
        SpaceToFreeCalculator.Compute(status, trash, isDraining, _ => _held);

    [Fact]
    public void EnoughSpace_DemandsNothing_WithoutQueryingSlices() => Assert.Null(SpaceToFreeCalculator.Compute(
        CreateStatus(), 0, false, _ => throw new InvalidOperationException("the held slices must not be queried")));

    [Fact]
    public void OverQuota_DemandsExcessMinusTrash()
    {
        var demand = ComputeDemand(CreateStatus(used: 1300), trash: 100);
        Assert.Equal((ReleaseReason.Shrink, 200L, null), (demand!.Reason, demand.Bytes, demand.DeadlineUnixMs));
        Assert.Same(_held, demand.From);
        Assert.Null(ComputeDemand(CreateStatus(used: 1300), trash: 300));
    }

    [Fact]
    public void VolumeBelowReserve_DemandsShortfallMinusTrash()
    {
        var demand = ComputeDemand(CreateStatus(free: 20), trash: 10);
        Assert.Equal((ReleaseReason.LowSpace, 20L, null), (demand!.Reason, demand.Bytes, demand.DeadlineUnixMs));
        Assert.Null(ComputeDemand(CreateStatus(free: 20), trash: 30));
        Assert.Null(ComputeDemand(CreateStatus(free: 50)));
    }

    [Fact]
    public void ReturningDonation_DemandsEverything()
    {
        var returning = CreateStatus(
            donation: _donation with { Returning = true }, state: DonationState.Returning);
        Assert.Equal((ReleaseReason.Drain, long.MaxValue, null), ToTuple(ComputeDemand(returning)));
    }

    [Fact]
    public void DrainingNode_DemandsEverything() => Assert.Equal(
        (ReleaseReason.Drain, long.MaxValue, null),
        ToTuple(ComputeDemand(CreateStatus(), isDraining: true)));

    [Fact]
    public void FailedDisk_DemandsEverythingWithoutDeadline()
    {
        var failed = _donation with { Drain = new FailedDiskHandover(1, "it cannot be read"), DeadlineMs = 9 };
        Assert.Equal((ReleaseReason.DiskFault, long.MaxValue, null),
            ToTuple(ComputeDemand(CreateStatus(donation: failed, state: DonationState.Draining))));
    }

    [Fact]
    public void UnavailableOrEmptyDonation_DemandsNothing()
    {
        Assert.Null(ComputeDemand(CreateStatus(state: DonationState.Away), isDraining: true));
        Assert.Null(
            SpaceToFreeCalculator.Compute(
                CreateStatus(), 0, true, _ => ImmutableSortedDictionary<Hash256, SliceSet>.Empty));
    }

    [Fact]
    public void GetExcessBytes_IncludesTrash_AndSkipsReturningOrUnavailableDonations()
    {
        Assert.Equal(300, SpaceToFreeCalculator.GetExcessBytes(CreateStatus(used: 1300)));
        Assert.Equal(30, SpaceToFreeCalculator.GetExcessBytes(CreateStatus(used: 900, free: 20)));
        Assert.True(SpaceToFreeCalculator.GetExcessBytes(CreateStatus()) <= 0);
        Assert.Equal(
            0, SpaceToFreeCalculator.GetExcessBytes(
                CreateStatus(used: 9999, donation: _donation with { Returning = true })));
        Assert.Equal(0, SpaceToFreeCalculator.GetExcessBytes(CreateStatus(used: 9999, state: DonationState.Away)));
    }

    private static (ReleaseReason, long, long?) ToTuple(FreeUpSpaceRequest? demand) =>
        (demand!.Reason, demand.Bytes, demand.DeadlineUnixMs);
}
