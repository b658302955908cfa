using Microsoft.AspNetCore.Connections;

namespace WeightSwarm.Web.Http;

/// <summary>Limits each client's connections, so that one client cannot use up a server's. Thread-safe.</summary>
/// <param name="maxConnections">The limit for each key.</param>
/// <param name="getKey">Returns the key under which an address is counted; null to exempt it.</param>
internal sealed class ClientConnectionLimiter(int maxConnections, Func<IPAddress, IPAddress?> getKey)
{
    private readonly Dictionary<IPAddress, int> _open = [];
    private readonly Lock _lock = new();

    public async Task HandleAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var key = getKey(((IPEndPoint)connection.RemoteEndPoint!).Address);
        try
        {
            if (Add(key, 1) <= maxConnections) await next(connection);
        }
        finally
        {
            Add(key, -1);
        }
    }

    private int Add(IPAddress? key, int change)
    {
        if (key is null) return 0;
        lock (_lock)
        {
            var count = _open[key] = _open.GetValueOrDefault(key) + change;
            if (count == 0) _open.Remove(key);
            return count;
        }
    }
}
