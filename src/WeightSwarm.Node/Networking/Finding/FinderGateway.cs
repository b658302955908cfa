using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>This node's public gateway, as it is offered to strangers who search by name. Thread-safe.</summary>
public sealed class FinderGateway(DaemonOptions options, NodeStore store, SwarmHandle swarm)
{
    private volatile bool _hasFailed;

    // It is assumed to open, so that a normal start needs no second node record.
    internal bool IsOn => options.GatewayPort != 0 && !_hasFailed;

    /// <summary>Records the result of an attempt to open the gateway's port.</summary>
    public void SetListening(bool isListening) => _hasFailed = !isListening;

    /// <summary>Whether a client can get other members' models here. An older one would wait for a seeder.</summary>
    internal bool Serves(V1.FinderQuery query) => IsOn && query.AcceptsGateway;

    /// <summary>Adds the port, and the URLs of the kept site, one of which may be a reverse proxy for it.</summary>
    internal void AddTo(V1.FinderAnswer answer)
    {
        answer.GatewayPort = (uint)options.GatewayPort;
        if (store.Values.KeptSite.Get() is { } site && site.Network == $"{swarm.Network}")
            answer.GatewayUrls.Add(site.Request.Gateways);
    }
}
