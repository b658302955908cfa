using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Export.Endpoint;

/// <summary>How a client is kept from giving up while data is missing.</summary>
public sealed class ClientWaitTests
{
    [Fact]
    public void FiveRetries_StartSoon_AndOutlastFourMinutes()
    {
        var (delays, nowMs) = (new RetryDelays(), 0L);

        for (var retry = 0; retry < 5; retry++) nowMs += (long)delays.Next(default, 0, nowMs).TotalMilliseconds;
        delays.Reset(default, 0);

        Assert.InRange(nowMs, 240_000, 600_000);
        Assert.Equal(TimeSpan.FromSeconds(10), delays.Next(default, 0, nowMs));
    }

    [Theory]
    [InlineData("huggingface-cli/1.32.0; hf_hub/1.32.0; python/3.12", true, 6_000)]
    [InlineData("llama-cpp/b1", false, 50_000)]
    [InlineData("curl/8", true, 50_000)]
    [InlineData("curl/8", false, 6_000)]
    public void FirstByte_IsAwaitedOnlyAsLongAsSuitsTheClient(string agent, bool isFetching, long expectedMs)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.UserAgent = agent;

        Assert.Equal(expectedMs, DownloadClients.GetFirstByteTimeoutMs(request, isFetching));
    }

    [Theory]
    [InlineData("curl/8.5.0", false, true)]
    [InlineData("curl/8.5.0", true, false)]
    [InlineData("hf_hub/1.32.0", false, false)]
    public void Request_CanBeHeld_UnlessItWouldTimeOut(string agent, bool isProxied, bool expected)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.UserAgent = agent;
        if (isProxied) request.Headers["X-Forwarded-For"] = "192.0.2.1";

        Assert.Equal(expected, DownloadClients.CanBeHeld(request));
    }

    [Fact]
    public async Task Bytes_Trickle_WhileWaitingForARateLimitOrForData()
    {
        var (time, limiter, data) = (new FakeTimeProvider(), new ManualLimiter(), new TaskCompletionSource<int>());
        using var body = new MemoryStream();
        var writer = new ResponseBodyWriter(new DefaultHttpContext(), PipeWriter.Create(body), limiter, time);
        byte[] bytes = [.. Enumerable.Range(0, 2_000).Select(i => (byte)i)];

        var writing = writer.WriteAsync(bytes.AsMemory(0, 1_500), isLast: false);
        await WaitForMoreAsync();
        limiter.Permit.SetResult();
        await writing;
        var waiting = writer.KeepAliveAsync(data.Task);
        await WaitForMoreAsync();
        data.SetResult(0);
        await waiting;
        await writer.WriteAsync(bytes.AsMemory(1_500), isLast: true);

        Assert.Equal(bytes, body.ToArray());

        Task WaitForMoreAsync()
        {
            var before = body.Length;
            return Eventually.True(
                () =>
                {
                    time.Advance(TimeSpan.FromSeconds(2));
                    return body.Length > before;
                },
                TimeSpan.FromMinutes(1), () => "nothing was sent");
        }
    }

    private sealed class ManualLimiter : ISendLimiter
    {
        public TaskCompletionSource Permit { get; } = new();

        public int MaxChunkBytes => 700;

        public TimeSpan ReadTimeout => Timeout.InfiniteTimeSpan;

        public Task WaitToSendAsync(HttpContext context, int bytes) => Permit.Task;
    }
}
