using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Streaming;

namespace WeightSwarm.Export.Gateway;

/// <summary>
/// Writes a response body within the outsiders' limits. Clients time out after 10 s without data, so it holds back the
/// last bytes and trickles them out while the next piece is awaited. Not thread-safe.
/// </summary>
internal sealed class VisitorWriter(
    HttpContext context, GatewayTraffic traffic, GatewayPolicy policy, TimeProvider time)
{
    private const int ReserveBytes = 512, LimitedChunkBytes = 16 << 10;

    // A visitor that stops reading must not keep its place for ever.
    private static readonly TimeSpan _readTimeout = TimeSpan.FromMinutes(5);

    private ReadOnlyMemory<byte> _reserve;

    /// <summary>Whether any byte has been written or held back.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Sends bytes. With <paramref name="holdsBack"/>, the last few wait for the next call.</summary>
    /// <exception cref="Endpoint.ModelEndpointException">The gateway has stopped serving.</exception>
    /// <exception cref="IOException">The visitor has disconnected or stopped reading.</exception>
    public async Task WriteAsync(ReadOnlyMemory<byte> bytes, bool holdsBack)
    {
        HasStarted = true;
        var kept = holdsBack ? Math.Min(bytes.Length, ReserveBytes) : 0;
        await SendAsync(_reserve);
        await SendAsync(bytes[..^kept]);
        _reserve = bytes[^kept..].ToArray();
    }

    /// <summary>Sends one of the bytes that were held back, if any is left.</summary>
    public async Task TrickleAsync()
    {
        if (_reserve.IsEmpty) return;
        await SendAsync(_reserve[..1]);
        _reserve = _reserve[1..];
    }

    private async Task SendAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            policy.CheckOpen();
            var count = traffic.IsSendingLimited ? Math.Min(bytes.Length, LimitedChunkBytes) : bytes.Length;
            await traffic.WaitToSendAsync(count, context.RequestAborted);
            try
            {
                var writing = context.Response.BodyWriter.WriteAsync(bytes[..count], context.RequestAborted);
                if ((await writing.AsTask().WaitAsync(_readTimeout, time)).IsCompleted)
                    throw new IOException("the visitor has disconnected");
            }
            catch (TimeoutException e)
            {
                throw new IOException("the visitor has stopped reading", e);
            }
            bytes = bytes[count..];
        }
    }
}
