using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Tests.Node.Platform.Linux;

/// <summary>Which of its IPv6 addresses a machine gives to others.</summary>
public sealed class IPv6AddressesTests
{
    [Fact]
    public void Parse_TakesThoseThatLastFirst_AndNoneThatOthersCannotUse()
    {
        string[] lines =
        [
            "00000000000000000000000000000001 01 80 10 80       lo",
            "2a010000000000000000000000000bad 02 40 00 40     eth0", // not checked for duplicates yet
            "2a01000000000000000000000000dead 02 40 00 20     eth0", // the provider has given another prefix
            "2a010000000000000000000000000002 02 40 00 01     eth0", // for a day
            "2a010000000000000000000000000003 02 40 00 00     eth0",
            "fd000000000000000000000000000004 02 40 00 80     eth0",
            "fe800000000000000000000000000005 02 40 20 80     eth0",
        ];

        var addresses = IPv6Addresses.Parse(lines);

        Assert.Equal(["2a01::3", "fd00::4", "2a01::2"], addresses.Select(a => a.ToString()));
    }
}
