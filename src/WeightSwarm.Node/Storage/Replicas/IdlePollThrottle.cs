using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Skips polls on an idle node, because each poll visits every model. One poll in two runs at 400 models, and one in
/// ten at 2,000 or more. A poll is never skipped after a donated folder's status has changed.
/// </summary>
internal sealed class IdlePollThrottle
{
    private const int ModelsPerPoll = 200, MaxPeriod = 10;

    private ImmutableArray<DonatedFolderStatus> _donations = [];
    private bool _isActive = true;
    private int _skipped;

    public void OnActivity() => _isActive = true;

    public bool ShouldSkip(int models, Func<ImmutableArray<DonatedFolderStatus>> readDonations)
    {
        var period = Math.Min(models / ModelsPerPoll, MaxPeriod);
        if (period <= 1) return false;
        // Other programs change a volume's free space all the time. It matters at once only below the reserve.
        ImmutableArray<DonatedFolderStatus> donations =
        [
            .. readDonations().Select(status => status.VolumeFreeBytes < status.Donation.ReserveBytes
                ? status : status with { VolumeFreeBytes = 0, AvailableBytes = 0, MetadataAvailableBytes = 0 }),
        ];
        if (!_isActive && donations.SequenceEqual(_donations) && ++_skipped < period) return true;
        (_donations, _isActive, _skipped) = (donations, false, 0);
        return false;
    }
}
