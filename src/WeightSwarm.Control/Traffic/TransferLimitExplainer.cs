using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Traffic;

/// <summary>Names the local limits on transfers. <c>pacing</c> is null on a loopback-only daemon.</summary>
public sealed class TransferLimitExplainer(
    BandwidthLimiter bandwidth, MonthlyTrafficCounter monthly, ISystemLoadGauge load, UploadPacingLoop? pacing = null)
{
    // Lower rates are protocol overhead.
    private const long MinBytesPerSecond = 10_000;

    internal void Explain(TrafficInfo traffic, bool isFetching)
    {
        var (rules, (up, down), usage) = (bandwidth.GetCurrentDecision(), bandwidth.GetRates(), monthly.GetUsage());
        var capRate = usage.IsCapReached ? 0 : usage.MaxRate;
        traffic.UpLimitedBy = Describe(Math.Max(up, (long)traffic.Up), isUpload: true);
        traffic.DownLimitedBy = Describe(Math.Max(down, (long)traffic.Down), isUpload: false);

        string Describe(long rate, bool isUpload)
        {
            var limit = isUpload ? rules.Limits.Up : rules.Limits.Down;
            if (rate < MinBytesPerSecond && !IsAt(rate, limit) && (isUpload || !isFetching)) return "";
            return Format(
                rate, limit, bandwidth.FindRule(isUpload)?.When ?? "", capRate,
                isUpload && pacing is { IsYielding: true }, load.IsBusy);
        }
    }

    /// <summary>Blames a limit only if the rate is near it. Rates are in bytes per second; 0 is unlimited.</summary>
    internal static string Format(long rate, int limit, string when, int capRate, bool isYielding, bool isBusy)
    {
        var own = $"your limit of {ByteSize.FormatCompact(limit)}/s" + (when.Length > 0 ? $" for {when}" : "");
        if (IsAt(rate, limit)) return $"at {own}: see `weightswarm limits`";
        if (IsAt(rate, capRate)) return "slowed because the monthly cap is nearly reached: see `weightswarm limits`";
        if (isYielding) return "the line is full, so uploads yield to your other traffic";
        return (limit > 0 ? $"below {own}" : "no local limit applies")
            + (isBusy ? ", but this machine's disks or processors are busy" : "");
    }

    // Limited data moves in bursts, so a measurement is often somewhat below the limit.
    private static bool IsAt(long rate, long limit) => limit > 0 && rate >= limit * 3 / 4;
}
