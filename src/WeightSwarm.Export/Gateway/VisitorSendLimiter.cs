using Microsoft.AspNetCore.Http;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Export.Gateway;

/// <summary>Keeps responses within the outsiders' limits, and divides a limited rate by visitor. Thread-safe.</summary>
internal sealed class VisitorSendLimiter(GatewayTraffic traffic, GatewayPolicy policy) : ISendLimiter
{
    private const int LimitedChunkBytes = 16 << 10;

    private readonly AsyncLock _turns = new();

    public int MaxChunkBytes => traffic.IsSendingLimited ? LimitedChunkBytes : int.MaxValue;

    public TimeSpan ReadTimeout => TimeSpan.FromMinutes(5);

    public async Task WaitToSendAsync(HttpContext context, int bytes)
    {
        // Each lock serves its waiters in order, so the second has at most one request of each visitor.
        using var own = await Visitor.From(context).Sending.EnterAsync(context.RequestAborted);
        using var turn = await _turns.EnterAsync(context.RequestAborted);
        policy.CheckOpen();
        await traffic.WaitToSendAsync(bytes, context.RequestAborted);
    }
}
