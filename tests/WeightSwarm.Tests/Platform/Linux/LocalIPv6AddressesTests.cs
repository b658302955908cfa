using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Platform.Linux;

/// <summary>Tests which IPv6 addresses a machine advertises.</summary>
public sealed class LocalIPv6AddressesTests
{
    [Fact]
    public void Parse_PutsStableAddressesFirst_AndSkipsUnusableOnes()
    {
        string[] lines =
        [
            "00000000000000000000000000000001 01 80 10 80       lo",
            // tentative: duplicate address detection is pending
            "2a010000000000000000000000000bad 02 40 00 40     eth0",
            "2a01000000000000000000000000dead 02 40 00 20     eth0", // deprecated: the prefix has changed
            "2a010000000000000000000000000002 02 40 00 01     eth0", // temporary
            "2a010000000000000000000000000003 02 40 00 00     eth0",
            "fd000000000000000000000000000004 02 40 00 80     eth0",
            "fe800000000000000000000000000005 02 40 20 80     eth0",
        ];

        var addresses = LocalIPv6Addresses.Parse(lines);

        Assert.Equal(["2a01::3", "fd00::4", "2a01::2"], addresses.Select(a => a.ToString()));
    }
}
