using Microsoft.AspNetCore.Http;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>
/// A hub's storage server that sends weights up to a ration, and then has an outage with status 403. Its responses
/// are short but complete, so that no bytes are lost in a socket and <see cref="SentBytes"/> is exact. Thread-safe.
/// </summary>
internal sealed class RationedStorage
{
    private const int MaxResponseBytes = 1_500_000;

    private readonly Lock _lock = new();
    private long _ration;

    public long SentBytes { get; private set; }

    /// <summary>The requests that have failed since the last <see cref="Allow"/>.</summary>
    public int Refusals { get; private set; }

    /// <summary>Sends again until the total has reached a number of bytes.</summary>
    public void Allow(long totalBytes)
    {
        lock (_lock) (_ration, Refusals) = (totalBytes, 0);
    }

    /// <summary>The handler for <see cref="HubUnderTest.Misbehave"/>.</summary>
    public async Task<bool> HandleAsync(HubRequest request)
    {
        if (request.Area != "signed" || !request.Path.StartsWith("model-", StringComparison.Ordinal)) return false;
        var bytes = Math.Min(MaxResponseBytes, request.Last + 1 - request.First);
        if (!TryTake(bytes))
        {
            request.Response.StatusCode = StatusCodes.Status403Forbidden;
            return true;
        }
        request.Response.StatusCode = StatusCodes.Status206PartialContent;
        request.Response.Headers.ContentRange = FormattableString.Invariant(
            $"bytes {request.First}-{request.First + bytes - 1}/{request.Content.Length}");
        request.Response.ContentLength = bytes;
        await request.Response.Body.WriteAsync(request.Content.AsMemory(request.First, bytes));
        return true;
    }

    private bool TryTake(int bytes)
    {
        lock (_lock)
        {
            var isAllowed = SentBytes < _ration;
            if (isAllowed) SentBytes += bytes;
            else Refusals++;
            return isAllowed;
        }
    }
}
