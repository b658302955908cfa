using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Tests.Torrent.Engine;

/// <summary>Tracking of the router ports that are forwarded to this machine.</summary>
public sealed class RouterPortMappingTrackerTests
{
    private const int Own = 0, Other = 2, OwnAgain = 3;

    private readonly RouterPortMappingTracker _ports = new();

    [Fact]
    public void GetExternalPort_ReturnsLatestMapping_UntilItFails()
    {
        _ports.RecordRequest(6890, [Other], [OwnAgain]);
        ReportMapped(Own, 7000);
        ReportMapped(Other, 7001);
        Assert.Equal((7001, 7000), (_ports.GetExternalPort(isOther: true), _ports.GetExternalPort(isOther: false)));

        ReportMapped(OwnAgain, 7002);
        Assert.Equal(7002, _ports.GetExternalPort(isOther: false));

        _ports.OnMappingFailed(CreateMapping(Other));
        Assert.Null(_ports.GetExternalPort(isOther: true));
    }

    [Fact]
    public void RetainAddresses_DropsMappingsOfRemovedAddresses()
    {
        ReportMapped(Own, 7000);
        _ports.RetainAddresses(new HashSet<string> { "192.168.0.2" });
        Assert.Equal(7000, _ports.GetExternalPort(isOther: false));
        _ports.RetainAddresses(new HashSet<string> { "192.168.0.3" });
        Assert.Null(_ports.GetExternalPort(isOther: false));
    }

    private void ReportMapped(int number, int port) => _ports.OnMapped(CreateMapping(number), port);

    private static RouterPortMappingTracker.PortMappingKey CreateMapping(int number) => new(0, "192.168.0.2", number);
}
