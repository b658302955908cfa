using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>This node's public gateway, as it is offered to strangers who search by name. Thread-safe.</summary>
public sealed class FinderGateway(DaemonOptions options, NodeStore store, SwarmHandle swarm)
{
    private volatile bool _hasFailed, _hasDirectVisitor, _hasProxiedVisitor;

    // It is assumed to open, so that a normal start needs no second node record.
    internal bool IsOn => options.GatewayPort != 0 && !_hasFailed;

    /// <summary>Whether a request has arrived since the start by a route that a search is told about.</summary>
    internal bool HasBeenReached => _hasDirectVisitor || (_hasProxiedVisitor && ListUrls().Count > 0);

    /// <summary>Records a request, given both ends of its connection. A local caller may be a reverse proxy.</summary>
    public void OnRequest(IPAddress? caller, IPAddress? local)
    {
        if (caller is null) return;
        var isPublic = IpAddressPrefix.IsPublic(caller.IsIPv4MappedToIPv6 ? caller.MapToIPv4() : caller);
        if (isPublic && !caller.Equals(local)) _hasDirectVisitor = true;
        else _hasProxiedVisitor = true;
    }

    /// <summary>Records the result of an attempt to open the gateway's port.</summary>
    public void SetListening(bool isListening) => _hasFailed = !isListening;

    /// <summary>Adds the port, and the URLs of the kept site, one of which may be a reverse proxy for it.</summary>
    internal void AddTo(V1.FinderAnswer answer)
    {
        answer.GatewayPort = (uint)options.GatewayPort;
        answer.GatewayUrls.Add(ListUrls());
    }

    private List<string> ListUrls() =>
        store.Values.KeptSite.Get() is { } site && site.Network == $"{swarm.Network}" ? [.. site.Request.Gateways] : [];
}
