using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Web.Http;

/// <summary>Limits the gateway's concurrent requests, in total and for each visitor. Thread-safe.</summary>
internal sealed class VisitorLimiter(int maxRequests)
{
    /// <summary>Enough for <c>hf download</c>, which runs 8 requests, and for aria2, which runs at most 16.</summary>
    public const int MaxPerVisitor = 32;

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, int> _byVisitor = [];
    private int _requests;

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

    /// <summary>Counts a request until the result is disposed of, or returns null and the error to send.</summary>
    public IDisposable? TryEnter(HttpContext context, out ModelEndpointException? refusal)
    {
        var visitor = FindVisitor(context);
        lock (_lock)
        {
            refusal = null;
            if (visitor is not null && _byVisitor.GetValueOrDefault(visitor) >= MaxPerVisitor)
                refusal = new ModelEndpointException(
                    StatusCodes.Status429TooManyRequests, "",
                    $"your address has {MaxPerVisitor} downloads running; wait for one to finish");
            else if (_requests >= maxRequests)
                refusal = new ModelEndpointException(
                    StatusCodes.Status503ServiceUnavailable, "",
                    $"this gateway has {maxRequests} downloads running; try again later, or use a torrent");
            if (refusal is not null) return null;
            Add(visitor, 1);
        }
        return new DisposeAction(() =>
        {
            lock (_lock) Add(visitor, -1);
        });
    }

    // Only a proxy on this machine or its network is believed, and only the entry that it added itself.
    private static IPAddress? FindVisitor(HttpContext context) => GetKey(context.Connection.RemoteIpAddress!)
        ?? (IPAddress.TryParse(context.Request.Headers["X-Forwarded-For"].ToString().Split(',')[^1].Trim(), out var far)
            ? GetKey(far) : null);

    private void Add(IPAddress? visitor, int change)
    {
        _requests += change;
        if (visitor is null) return;
        var count = _byVisitor[visitor] = _byVisitor.GetValueOrDefault(visitor) + change;
        if (count == 0) _byVisitor.Remove(visitor);
    }
}
