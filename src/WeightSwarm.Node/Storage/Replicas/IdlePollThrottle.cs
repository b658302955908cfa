using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Makes <see cref="ReplicaStatePoller"/> run less often on an idle node, because a poll visits every model: half as
/// often with 400 models, and a tenth as often with 2,000 or more. A change in a donated folder's status always causes
/// a poll.
/// </summary>
internal sealed class IdlePollThrottle
{
    private const int ModelsPerPoll = 200, MaxPeriod = 10;

    private ImmutableArray<DonationStatus> _donations = [];
    private bool _isActive = true;
    private int _skipped;

    public void OnActivity() => _isActive = true;

    /// <summary>Hides the free space above the reserve, which other programs change all the time.</summary>
    public static ImmutableArray<DonationStatus> WithoutFreeSpace(ImmutableArray<DonationStatus> donations) =>
    [
        .. donations.Select(status => status.VolumeFreeBytes < status.Donation.ReserveBytes
            ? status : status with { VolumeFreeBytes = 0, AvailableBytes = 0, MetadataAvailableBytes = 0 }),
    ];

    public bool ShouldSkip(int models, Func<ImmutableArray<DonationStatus>> readDonations)
    {
        var period = Math.Min(models / ModelsPerPoll, MaxPeriod);
        if (period <= 1) return false;
        var donations = WithoutFreeSpace(readDonations());
        if (!_isActive && donations.SequenceEqual(_donations) && ++_skipped < period) return true;
        (_donations, _isActive, _skipped) = (donations, false, 0);
        return false;
    }
}
