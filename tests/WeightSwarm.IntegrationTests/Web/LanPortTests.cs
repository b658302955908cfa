using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Which clients the LAN port accepts.</summary>
public sealed class LanPortTests
{
    [NamespaceFact]
    public async Task PublicAddress_IsAccepted_OnlyFromTheSameSubnet()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 2);
        await internet.AssertClosedAsync();
        await using var daemon = await DaemonProcess.StartAsync(
            work.At("n0"), internet.Daemon(0, listen: "") with { Options = ["--lan-port", "6893"] });
        await daemon.AskAsync("network", "create", "test", "--pace", "drill");

        var reply = "";
        await Eventually.True(
            async () => (reply = await ListModelsAsync(internet.RouterWrapper)) == "[]200",
            TimeSpan.FromSeconds(60), () => $"the neighbour got '{reply}'\n{daemon.LogTail}");
        Assert.Matches("only for the local network.*403$", await ListModelsAsync(internet.GetWrapper(1)));
    }

    // Returns the body followed by the status.
    private static async Task<string> ListModelsAsync(string[] wrapper)
    {
        var url = $"http://[{PrivateInternet.V6(0)}]:6893/api/models";
        string[] curl = ["curl", "--silent", "--noproxy", "*", "--write-out", "%{http_code}", url];
        return (await RunResult.RunAsync(wrapper[0], [.. wrapper[1..], .. curl])).Output;
    }
}
