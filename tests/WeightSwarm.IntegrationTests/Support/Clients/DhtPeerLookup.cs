namespace WeightSwarm.IntegrationTests.Support.Clients;

/// <summary>Looks up a torrent's peers in the DHT as a third-party client.</summary>
internal static class DhtPeerLookup
{
    // Retries until the lookup finds peers, then prints their addresses.
    private const string Script = """
        import sys, time, libtorrent as lt
        host, port = sys.argv[1].rsplit(":", 1)
        session = lt.session({"listen_interfaces": "0.0.0.0:7881", "dht_bootstrap_nodes": sys.argv[1],
            "enable_dht": True, "enable_lsd": False, "enable_upnp": False, "enable_natpmp": False,
            "alert_mask": lt.alert.category_t.all_categories})
        found, ends = set(), time.time() + float(sys.argv[3])
        while time.time() < ends and not found:
            session.add_dht_node((host, int(port)))
            session.dht_get_peers(lt.sha1_hash(bytes.fromhex(sys.argv[2])))
            time.sleep(1)
            for alert in session.pop_alerts():
                if isinstance(alert, lt.dht_get_peers_reply_alert):
                    found |= {peer[0] for peer in alert.peers()}
        print(" ".join(sorted(found)))
        """;

    /// <summary>Returns a command that prints the addresses of the peers that announced the torrent.</summary>
    /// <param name="bootstrapNode">HOST:PORT of a DHT bootstrap node.</param>
    /// <param name="infoHash">20 bytes in hexadecimal.</param>
    /// <param name="seconds">How long to keep retrying while no peers are found.</param>
    public static string[] BuildCommand(string bootstrapNode, string infoHash, int seconds) =>
        ["/usr/bin/python3", "-c", Script, bootstrapNode, infoHash, $"{seconds}"];
}
