using System.Diagnostics;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>The port mapping daemon of most home routers, on a router of a <see cref="NatInternet"/>.</summary>
internal sealed class Miniupnpd(Process process) : IAsyncDisposable
{
    private const string Program = "/usr/sbin/miniupnpd";

    /// <summary>Starts it with either UPnP or NAT-PMP, and waits until it listens.</summary>
    public static async Task<Miniupnpd> StartAsync(NatSites sites, int site, bool usesUpnp)
    {
        Prerequisites.RequireTool(Program);
        var (router, config) = (NatInternet.GetRouter(site), sites.Work.At($"miniupnpd{site}"));
        await sites.Internet.RunAsync(router, """
            nft 'table inet upnp {
              chain allowed { }; chain mapped { }; chain replies { }
              chain incoming { type nat hook prerouting priority -101; jump mapped; }
            }'
            """);
        await File.WriteAllTextAsync(config, $"""
            ext_ifname=wan
            listening_ip={NatInternet.GetHost(site)}
            enable_upnp={(usesUpnp ? "yes" : "no")}
            enable_natpmp={(usesUpnp ? "no" : "yes")}
            uuid={Guid.NewGuid()}
            upnp_table_name=upnp
            upnp_nat_table_name=upnp
            upnp_forward_chain=allowed
            upnp_nat_chain=mapped
            upnp_nat_postrouting_chain=replies

            """);
        var started = new Miniupnpd(Process.Start("ip",
        [
            "netns", "exec", sites.Internet.GetNamespace(router), "sh", "-c",
            $"exec {Program} -d -f \"$0\" -P \"$0.pid\" >\"$0.log\" 2>&1", config,
        ]));
        await sites.UntilAsync(
            async () => (await sites.Internet.RunAsync(router, "ss -Huln")).Length > 0, "miniupnpd to listen");
        return started;
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
    }
}
