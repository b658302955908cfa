using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Export.Gateway;

/// <summary>The running requests of one address, which together get one share of the bandwidth.</summary>
internal sealed class Visitor(IPAddress key)
{
    public IPAddress Key => key;

    /// <summary>Guarded by the <see cref="VisitorLimiter"/>.</summary>
    public int Requests { get; set; }

    public AsyncLock Sending { get; } = new();

    /// <summary>Returns the visitor of a request that the <see cref="VisitorLimiter"/> has admitted.</summary>
    public static Visitor From(HttpContext context) => (Visitor)context.Items[typeof(Visitor)]!;
}

/// <summary>Limits the gateway's concurrent requests, in total and for each visitor. Thread-safe.</summary>
public sealed class VisitorLimiter(DaemonOptions options)
{
    /// <summary>Enough for <c>hf download</c>, which runs 8 requests, and for aria2, which runs at most 16.</summary>
    public const int MaxPerVisitor = 32;

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, Visitor> _visitors = [];
    private int _requests;

    /// <summary>The most connections that the gateway's port may have.</summary>
    public int MaxConnections => Math.Min(512, FileDescriptorBudget.Current.GetLanConnections(options));

    // Half of the connections are left to be told that the gateway is busy.
    private int MaxRequests => Math.Max(1, MaxConnections / 2);

    /// <summary>
    /// Returns the address or IPv6 /64 that identifies a visitor. Null if it is not public, as that of a reverse proxy,
    /// which speaks for many.
    /// </summary>
    public static IPAddress? GetKey(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        if (!IpAddressPrefix.IsPublic(address)) return null;
        return address.AddressFamily == AddressFamily.InterNetwork ? address
            : new IPAddress([.. address.GetAddressBytes()[..8], .. new byte[8]]);
    }

    internal (int Visitors, int Requests) Count()
    {
        lock (_lock) return (_visitors.Count, _requests);
    }

    /// <summary>Counts a request until the result is disposed of.</summary>
    /// <exception cref="ModelEndpointException">A limit is reached.</exception>
    internal IDisposable Enter(HttpContext context)
    {
        var address = FindAddress(context);
        var (key, isPublic) = GetKey(address) is { } found ? (found, true) : (address, false);
        lock (_lock)
        {
            var visitor = _visitors.GetValueOrDefault(key) ?? new Visitor(key);
            if (isPublic && visitor.Requests >= MaxPerVisitor)
                throw ModelEndpointException.Temporary(
                    $"your address has {MaxPerVisitor} downloads running; wait for one to finish");
            if (_requests >= MaxRequests)
                throw ModelEndpointException.Temporary(
                    $"this gateway has {MaxRequests} downloads running; try again later, or use a torrent");
            context.Items[typeof(Visitor)] = _visitors[key] = visitor;
            visitor.Requests++;
            _requests++;
        }
        return new DisposeAction(() => Leave(key));
    }

    // Only a proxy on this machine or its network is believed, and only the entry that it added itself.
    private static IPAddress FindAddress(HttpContext context)
    {
        var peer = context.Connection.RemoteIpAddress!;
        var forwarded = context.Request.Headers["X-Forwarded-For"].ToString().Split(',')[^1].Trim();
        return GetKey(peer) is null && IPAddress.TryParse(forwarded, out var far) ? far : peer;
    }

    private void Leave(IPAddress key)
    {
        lock (_lock)
        {
            _requests--;
            if (--_visitors[key].Requests == 0) _visitors.Remove(key);
        }
    }
}
