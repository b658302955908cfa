using System.Diagnostics;
using System.Globalization;
using WeightSwarm.Benchmarks.Relay;

namespace WeightSwarm.Benchmarks.Dht;

/// <summary>The load on a home's router in one phase. Traffic is the sum of both directions, in IP packets.</summary>
internal sealed record RouterLoad(double GigabytesPerMonth, int PeakEntries);

/// <summary>Measures a home router's WAN traffic and connection tracking table, one phase after another.</summary>
internal sealed class RouterMeter(ShapedInternet internet, int site)
{
    private const int EthernetHeaderBytes = 14;
    private const string Conntrack = "/proc/sys/net/netfilter/nf_conntrack";

    private long _startBytes, _startedAt;
    private int _peakEntries;

    /// <summary>Sets OpenWrt's UDP timeouts if the kernel allows it, and describes the ones in effect.</summary>
    public async Task<string> SetTimeoutsAsync() => (await internet.RunOnRouterAsync(site, $"""
        echo 60 >{Conntrack}_udp_timeout || true
        echo 180 >{Conntrack}_udp_timeout_stream || true
        echo "$(cat {Conntrack}_udp_timeout) s, and $(cat {Conntrack}_udp_timeout_stream) s for streams"
        """)).Trim();

    public async Task StartPhaseAsync() =>
        (_startBytes, _startedAt, _peakEntries) = (await ReadBytesAsync(), Stopwatch.GetTimestamp(), 0);

    /// <summary>Samples the table, and returns the load since the start of the phase.</summary>
    public async Task<RouterLoad> SampleAsync()
    {
        // The counter also includes expired entries until the kernel collects them, so it is only the fallback.
        var entries = await internet.RunOnRouterAsync(site, $"wc -l </proc/net/nf_conntrack || cat {Conntrack}_count");
        _peakEntries = Math.Max(_peakEntries, int.Parse(entries, CultureInfo.InvariantCulture));
        var gigabytes = (await ReadBytesAsync() - _startBytes) / 1e9;
        return new RouterLoad(gigabytes * (TimeSpan.FromDays(30) / Stopwatch.GetElapsedTime(_startedAt)), _peakEntries);
    }

    private async Task<long> ReadBytesAsync()
    {
        var text = await internet.RunOnRouterAsync(
            site, "cd /sys/class/net/wan/statistics; cat rx_bytes tx_bytes rx_packets tx_packets");
        var counts = Array.ConvertAll(text.Trim().Split('\n'), line => long.Parse(line, CultureInfo.InvariantCulture));
        return counts[0] + counts[1] - EthernetHeaderBytes * (counts[2] + counts[3]);
    }
}
