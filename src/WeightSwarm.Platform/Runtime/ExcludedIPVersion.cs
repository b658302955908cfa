using System.Net.Sockets;

namespace WeightSwarm.Platform.Runtime;

/// <summary>The IP version that <c>network.listen</c> rules out, whose traffic could bypass a VPN.</summary>
public static class ExcludedIPVersion
{
    // Everything except 127.0.0.0/8.
    private static readonly IPNetwork[] _remoteIPv4 = Parse(
        "0.0.0.0/2 64.0.0.0/3 96.0.0.0/4 112.0.0.0/5 120.0.0.0/6 124.0.0.0/7 126.0.0.0/8 128.0.0.0/1");

    // Everything except ::/10, which has the loopback address and nothing that is routed.
    private static readonly IPNetwork[] _remoteIPv6 = Parse(
        "40::/10 80::/9 100::/8 200::/7 400::/6 800::/5 1000::/4 2000::/3 4000::/2 8000::/1");

    /// <summary>Lists that version's addresses, except for loopback; empty if both versions may be used.</summary>
    public static IReadOnlyList<IPNetwork> ListRanges(DaemonOptions options)
    {
        if (options.OnlyIPv4) return _remoteIPv6;
        var hasOneAddress = options.IsBound && options.ListenInterface.Length == 0;
        if (!hasOneAddress) return [];
        return options.Listen.AddressFamily == AddressFamily.InterNetwork ? _remoteIPv6 : _remoteIPv4;
    }

    private static IPNetwork[] Parse(string ranges) => [.. ranges.Split(' ').Select(range => IPNetwork.Parse(range))];
}
