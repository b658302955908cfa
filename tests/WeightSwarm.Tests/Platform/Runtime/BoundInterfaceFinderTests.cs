using System.Net;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Platform.Runtime;

/// <summary>The interface that a value of --listen selects.</summary>
public sealed class BoundInterfaceFinderTests
{
    private static readonly IPAddress _vpn = IPAddress.Parse("10.8.0.2");
    private static readonly DaemonOptions _byName = new() { StateFolder = "/s", ListenInterface = "wg0" },
        _byAddress = new() { StateFolder = "/s", Listen = _vpn };

    [Theory]
    [InlineData(8, true)]
    [InlineData(24, false)]
    public void Find_ByNameOrAddress_DetectsOverlappingSubnets(int lanPrefix, bool overlaps)
    {
        LocalNetworkInterface[] all =
        [
            new("eth0", 2, [new(IPAddress.Parse("10.0.0.5"), lanPrefix), new(IPAddress.Parse("fe80::1%2"), 64)]),
            new("wg0", 3, [new(_vpn, 32)]),
        ];
        var found = BoundInterfaceFinder.Find(_byName, all);
        Assert.NotNull(found);
        Assert.Equal(("wg0", _vpn, overlaps), (found.Name, Assert.Single(found.Addresses), found.OverlapsAnother));
        Assert.Equal(found, BoundInterfaceFinder.Find(_byAddress, all));
    }

    [Fact]
    public void Find_WithoutAddress_ReturnsNull()
    {
        Assert.Null(BoundInterfaceFinder.Find(_byName, [new("wg0", 3, [])]));
        Assert.Null(BoundInterfaceFinder.Find(_byAddress, [new("wg0", 3, [])]));
    }

    [Theory]
    [InlineData("wg-mullvad", true)]
    [InlineData("eth0.100", true)]
    [InlineData("localhost", false)]
    [InlineData("nas.example.org", false)]
    [InlineData("10.8.0.256", false)]
    [InlineData("10.8.0.2/24", false)]
    [InlineData("wg0,eth0", false)]
    [InlineData("a-name-that-is-too-long", false)]
    public void ListenSetting_AcceptsOnlyPlausibleNames(string text, bool isValid) =>
        Assert.Equal(isValid ? text : null, SettingTable.Listen.Kind.Read(text));
}
