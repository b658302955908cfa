using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Handles the engine's DHT lookups and port mappings, whose replies may arrive late or never.</summary>
internal sealed class DhtAndPortMappingClient(
    NativeTorrentSession session, SessionAlertHandler alerts, TorrentEngineOptions options)
{
    private const int DhtKeySize = 20;

    private readonly Lock _mapping = new();
    private HashSet<string> _mappedFor = [];

    /// <summary>How long to wait for slower nodes after the first reply to a lookup.</summary>
    private static readonly TimeSpan _morePeersWait = TimeSpan.FromSeconds(1);

    public void BootstrapDht()
    {
        // libtorrent resolves the names only when the setting changes.
        session.Apply(LibtorrentSettingsBuilder.FormatDhtBootstrap(""));
        session.Apply(
            LibtorrentSettingsBuilder.FormatDhtBootstrap(LibtorrentSettingsBuilder.GetBootstrapNodes(options)));
    }

    public async Task<IReadOnlyList<IPEndPoint>> LookupAsync(
        ReadOnlyMemory<byte> key, TimeSpan wait, CancellationToken cancellation)
    {
        var started = Stopwatch.GetTimestamp();
        var lookup = alerts.StartLookup(key.Span);
        try
        {
            await Task.Run(() => session.DhtGetPeers(key.Span), cancellation).ConfigureAwait(false);
            await lookup.FirstPeers.WaitAsync(wait, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (lookup.FirstPeers.IsCompleted)
                await Task.Delay(GetExtraWait(wait, started), cancellation).ConfigureAwait(false);
            return lookup.GetPeers();
        }
        finally
        {
            alerts.EndLookup(lookup);
        }
    }

    public void MapPort(int port, int enginePort)
    {
        if (!options.UsesInternet)
            return;
        lock (_mapping)
        {
            foreach (var mapping in alerts.Ports.ReleaseAll())
                session.UnmapPort(mapping);
            _mappedFor = GetLocalAddresses();
            var others = session.MapPort(port);
            // libtorrent treats the most recently mapped external port as its own, and advertises it to trackers and
            // peers. So always map the engine's port again after the other port.
            alerts.Ports.RecordRequest(port, others, session.MapPort(enginePort));
        }
    }

    public void ListenAgain(int enginePort)
    {
        session.ListenAgain();
        var addresses = GetLocalAddresses();
        alerts.Ports.RetainAddresses(addresses);
        // Sockets on new addresses have no mapping for the other port. Remapping may change the external ports, so do
        // it only when needed.
        if (alerts.Ports.OtherPort is > 0 and var port &&
            (alerts.Ports.GetExternalPort(isOther: true) is null || !addresses.IsSubsetOf(_mappedFor)))
            MapPort(port, enginePort);
    }

    /// <exception cref="ArgumentException">The key is not 20 bytes long.</exception>
    public static void CheckDhtKey(ReadOnlyMemory<byte> key)
    {
        if (key.Length != DhtKeySize)
            throw new ArgumentException(string.Create(CultureInfo.InvariantCulture,
                $"A DHT key must have {DhtKeySize} bytes; this one has {key.Length}."), nameof(key));
    }

    private static HashSet<string> GetLocalAddresses() => [.. NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(i => i.GetIPProperties().UnicastAddresses).Select(a => a.Address.ToString())];

    private static TimeSpan GetExtraWait(TimeSpan wait, long started)
    {
        var left = wait - Stopwatch.GetElapsedTime(started);
        return left <= TimeSpan.Zero ? TimeSpan.Zero : left < _morePeersWait ? left : _morePeersWait;
    }
}
