using System.Text.Json;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Output of the monthly cap, the relay and unreachable holders.</summary>
public sealed class TrafficAndReachabilityTests
{
    private static StatusReply CreateStatus(RelayInfo relay) => new()
    {
        Limits = new LimitsInForce { Monthly = new MonthlyTrafficInfo { Bytes = 3_000_000, CapBytes = 9_000_000 } },
        Traffic = new TrafficInfo { Relay = relay },
    };

    [Fact]
    public async Task Status_ShowsMonthAndRelay()
    {
        var status = CreateStatus(
            new RelayInfo { Offered = true, Circuits = 2, Rate = 5_000, RateLimit = 2_000_000, MonthBytes = 7_000 });
        var text = (await FakeDaemon.Run(status, "status")).Out;
        Assert.Contains("This month:  3 MB transferred, cap 9 MB\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "Relay:       2 connections, 5 kB/s, limit 2 MB/s; 7 kB relayed this month\n", text,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_ShowsAllTraffic()
    {
        var status = CreateStatus(new RelayInfo());
        status.Traffic.SinceStart = new TrafficTotals
        {
            SentBytes = 9_000_000,
            ReceivedBytes = 8_000_000,
            DhtSentBytes = 1_000,
            DhtReceivedBytes = 2_000,
            GossipSentBytes = 3_000,
            GossipReceivedBytes = 4_000,
        };
        Assert.Contains(
            "All traffic: 9 MB sent, 8 MB received since startup (DHT 3 kB, messages and checks 7 kB)\n",
            (await FakeDaemon.Run(status, "status")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task UnusedRelay_AppearsOnlyInJson()
    {
        var status = CreateStatus(new RelayInfo());
        Assert.DoesNotContain("Relay", (await FakeDaemon.Run(status, "status")).Out, StringComparison.Ordinal);
        using var json = JsonDocument.Parse((await FakeDaemon.Run(status, "status", "--json")).Out);
        Assert.False(json.RootElement.GetProperty("relay").GetProperty("offered").GetBoolean());
    }

    [Theory]
    [InlineData("'500' is not a size", "--monthly", "500")]
    [InlineData("'0GB' is not a size", "--monthly", "0GB")]
    [InlineData("--when applies only to --up and --down", "--monthly", "1TB", "--when", "sat")]
    public async Task BadMonthlyCap_IsRejected(string message, params string[] options)
    {
        var result = await FakeDaemon.Run(new LimitsReply(), ["limits", "set", .. options]);
        Assert.Equal(2, result.Code);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task UnreachableModel_IsNotSafe_AndNamesItsHolder()
    {
        var model = Samples.Health("org/model", "unreachable", 3);
        model.SlicesUnreachable = model.Slices;
        model.UnreachableHolders.Add(new UnreachableHolder { NodeId = "abcdefghijklmnop", Reason = "no-path" });
        var result = await FakeDaemon.Run(new HealthReply { Models = { model } }, "health");
        Assert.Equal(10, result.Code);
        Assert.StartsWith("The model is not safe.", result.Out, StringComparison.Ordinal);
        Assert.Contains("no copy can be reached (abcdefghijkl: no path)", result.Out, StringComparison.Ordinal);
    }
}
