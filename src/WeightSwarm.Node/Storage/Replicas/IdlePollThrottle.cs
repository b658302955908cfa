using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Makes <see cref="ReplicaStatePoller"/> run less often on an idle node, because a poll visits every model: half as
/// often with 400 models, and a tenth as often with 2,000 or more. A change in a donated folder's status always causes
/// a poll. A check of thousands of models is throttled too, or its cost would grow with the square of their number.
/// </summary>
internal sealed class IdlePollThrottle
{
    private const int ModelsPerPoll = 200, ModelsPerPollInCheck = 1_000, MaxPeriod = 10;

    // In the idle state polls are 15 seconds apart, and some of their work is due every minute.
    private const int MaxIdlePeriod = 4;

    private ImmutableArray<DonationStatus> _donations = [], _donationsInCheck = [];
    private bool _isActive = true;
    private int _skipped, _shortened;

    public void OnActivity() => _isActive = true;

    /// <summary>Hides the free space above the reserve, which other programs change all the time.</summary>
    public static ImmutableArray<DonationStatus> WithoutFreeSpace(ImmutableArray<DonationStatus> donations) =>
    [
        .. donations.Select(status => status.VolumeFreeBytes < status.Donation.ReserveBytes
            ? status
            : status with
            {
                VolumeFreeBytes = 0,
                AvailableBytes = 0,
                MetadataAvailableBytes = 0,
                RepairAvailableBytes = 0,
                SpareBytes = 0,
                ExcessHistoryBytes = 0,
            }),
    ];

    public bool ShouldSkip(int models, bool isIdle, Func<ImmutableArray<DonationStatus>> readDonations)
    {
        var period = Math.Min(models / ModelsPerPoll, isIdle ? MaxIdlePeriod : MaxPeriod);
        if (period <= 1) return false;
        var donations = WithoutFreeSpace(readDonations());
        if (!_isActive && donations.SequenceEqual(_donations) && ++_skipped < period) return true;
        (_donations, _isActive, _skipped) = (donations, false, 0);
        return false;
    }

    /// <summary>
    /// Whether a poll during a check of the disks should attend only to the transfers. The check itself keeps changing
    /// the used space and raising the generation, so only other changes in a donated folder cause a full poll.
    /// </summary>
    public bool ShouldShorten(int models, Func<ImmutableArray<DonationStatus>> readDonations)
    {
        var period = Math.Min(models / ModelsPerPollInCheck, MaxPeriod);
        if (period <= 1) return false;
        var (before, now) = (_donationsInCheck, WithoutFreeSpace(readDonations()));
        var isSteady = before.Length == now.Length && before.Zip(now, IsSteady).All(each => each);
        _donationsInCheck = now;
        _shortened = isSteady ? (_shortened + 1) % period : 0;
        // The full poll is still owed.
        _isActive |= _shortened > 0;
        return _shortened > 0;
    }

    private static bool IsSteady(DonationStatus before, DonationStatus now) => now == before with
    {
        UsedBytes = now.UsedBytes,
        HistoryBytes = now.HistoryBytes,
        VolumeHistoryBytes = now.VolumeHistoryBytes,
        ReservedBytes = now.ReservedBytes,
        NeedsRecount = now.NeedsRecount,
        Generation = Math.Max(before.Generation, now.Generation),
    };
}
