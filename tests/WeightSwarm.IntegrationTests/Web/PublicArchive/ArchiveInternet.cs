using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web.PublicArchive;

/// <summary>
/// A closed internet with a DHT, a hub and a web host, in which their usual host names resolve. Programs therefore run
/// with their default options.
/// </summary>
internal sealed class ArchiveInternet(WorkFolder work, PrivateInternet internet, StockDht dht)
{
    public const string HubUrl = "http://hub.example.org", SiteUrl = "http://www.example.org/archive/";

    /// <summary>The machine that runs the DHT, the hub and the web host.</summary>
    public const int Servers = 0;

    public string SiteFolder => work.At("www", "archive");

    public Task<DaemonProcess> StartDaemonAsync(int machine) => DaemonProcess.StartAsync(
        work.At($"n{machine}"),
        internet.Daemon(machine, listen: "") with { DhtNodes = [], Wrapper = GetWrapper(machine) });

    /// <summary>Makes a hub on this process's loopback reachable through a Unix socket, until it is disposed.</summary>
    public Task<ExternalProgram> ConnectHubAsync(HubUnderTest hub) => Nginx.StartAsync(work.At("bridge"), $$"""
        server {
            listen unix:{{work.At("hub.sock")}};
            location / { proxy_pass {{hub.Url}}; proxy_redirect ~^http://[^/]+(/.*)$ {{HubUrl}}$1; }
        }
        """);

    public Task<ExternalProgram> StartWebServerAsync() => Nginx.StartAsync(work.At("nginx"), $$"""
        server { listen [::]:80; server_name www.example.org; root {{work.At("www")}}; }
        server {
            listen [::]:80; server_name hub.example.org;
            location / { proxy_pass http://unix:{{work.At("hub.sock")}}; proxy_set_header Host $host; }
        }
        """, GetWrapper(Servers));

    /// <summary>
    /// Runs a shell command as a user without privileges or a home, in <paramref name="folder"/>, which that user
    /// owns.
    /// </summary>
    public Task<RunResult> RunAsVisitorAsync(int machine, string folder, string command)
    {
        // The test's own folders are closed to other users, so the two that are needed are mounted elsewhere.
        const string Prepare = """
            mount -t tmpfs -o mode=755 none /run; mkdir /run/bin /run/visitor; chown 65534 "$2"
            mount --bind "$1" /run/bin; mount --bind "$2" /run/visitor; cd /run/visitor
            exec setpriv --reuid=65534 --regid=65534 --clear-groups \
              env -i PATH=/run/bin:/usr/bin HOME=/nonexistent DOTNET_ROOT="${DOTNET_ROOT:-}" sh -ec "$3"
            """;
        var wrapper = GetWrapper(machine);
        return RunResult.RunAsync(wrapper[0],
        [
            .. wrapper[1..], "sh", "-ec", Prepare, "sh", Path.GetDirectoryName(ProgramUnderTest.Path)!,
            Directory.CreateDirectory(folder).FullName, command,
        ]);
    }

    /// <summary>Returns the prefix that runs a command on a machine, in a mount namespace of its own.</summary>
    public string[] GetWrapper(int machine)
    {
        var hosts = work.At("hosts");
        if (!File.Exists(hosts))
            File.WriteAllLines(hosts,
            [
                "127.0.0.1 localhost",
                // Only the IPv6 addresses of this internet look public.
                $"{PrivateInternet.V6(Servers)} hub.example.org www.example.org",
                $"{dht.Addresses[0]} dht.libtorrent.org router.bt.ouinet.work dht.transmissionbt.com",
            ]);
        return [.. internet.GetWrapper(machine), "sh", "-ec", "mount --bind \"$0\" /etc/hosts; exec \"$@\"", hosts];
    }
}
