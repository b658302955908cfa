using WeightSwarm.Cli.Commands;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public class ListenSettingReaderTests
{
    [Theory]
    [InlineData("0.0.0.0", "0.0.0.0 ::", null)]
    [InlineData("0.0.0.0", "0.0.0.0", "0.0.0.0")]
    [InlineData("::", "0.0.0.0 ::", "::")]
    [InlineData("wg0", "10.8.0.2", "wg0")]
    public void Status_TellsTheDefaultFromIPv4Only(string listen, string addresses, string? expected)
    {
        var status = new StatusReply { Listen = listen, ListenAddresses = { addresses.Split(' ') } };
        Assert.Equal(expected, ListenSettingReader.FromStatus(status));
    }
}
