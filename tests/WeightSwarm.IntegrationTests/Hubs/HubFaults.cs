using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;

namespace WeightSwarm.IntegrationTests.Hubs;

/// <summary>Known ways in which hubs misbehave. Most are temporary.</summary>
internal static class HubFaults
{
    private const int Times = 2, MaxAtOnce = 300_000;

    public static Func<HubRequest, Task<bool>> Of(string name) => name switch
    {
        "busy" => AtFirst(request => Status(request, 429)),
        "error-503" => AtFirst(request => Status(request, 503)),
        "hangs-up" => AtFirst(HangUp),
        "silent" => AtFirst(Silent),
        "truncates" => OfFiles(request => Half(request, HangUp)),
        "caps" => Cap,
        "stalls" => OfFiles(request => Half(request, Silent)),
        "expires" => Expires(),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "unknown"),
    };

    /// <summary>Corrupts one byte of a file, so that it no longer matches the listed hash.</summary>
    public static Func<HubRequest, Task<bool>> WrongByte(string path, int times) => async request =>
    {
        if (request.Area != "signed" || request.Path != path || Interlocked.Decrement(ref times) < 0) return false;
        var content = request.Content[request.First..(request.Last + 1)];
        content[0] ^= 1;
        request.Promise();
        await request.Response.Body.WriteAsync(content);
        return true;
    };

    /// <summary>Delays matching requests for large files until a task completes.</summary>
    public static Func<HubRequest, Task<bool>> Hold(Predicate<HubRequest> which, Task until) => async request =>
    {
        if (request.Area != "signed" || !which(request)) return false;
        await until.WaitAsync(request.Context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return request.Context.RequestAborted.IsCancellationRequested;
    };

    private static Func<HubRequest, Task<bool>> AtFirst(Func<HubRequest, Task> how) => async request =>
    {
        if (request.Number > Times) return false;
        await how(request);
        return true;
    };

    private static Func<HubRequest, Task<bool>> OfFiles(Func<HubRequest, Task> how) => async request =>
    {
        if (request.Area != "signed" || request.Number > Times || request.Content.Length == 0) return false;
        await how(request);
        return true;
    };

    private static Task Status(HubRequest request, int status)
    {
        request.Response.StatusCode = status;
        request.Response.Headers.RetryAfter = "1";
        return request.Response.WriteAsync("go away");
    }

    private static Task HangUp(HubRequest request)
    {
        request.Context.Abort();
        return Task.CompletedTask;
    }

    private static async Task Silent(HubRequest request)
    {
        var gone = new TaskCompletionSource();
        using var _ = request.Context.RequestAborted.Register(gone.SetResult);
        await gone.Task;
    }

    private static async Task Half(HubRequest request, Func<HubRequest, Task> then)
    {
        request.Promise();
        await request.Response.Body.WriteAsync(
            request.Content.AsMemory(request.First, (request.Last - request.First + 1) / 2));
        await request.Response.Body.FlushAsync();
        await then(request);
    }

    /// <summary>Caps the length of each range and reports that in Content-Range (RFC 9110 section 14.2).</summary>
    private static async Task<bool> Cap(HubRequest request)
    {
        if (request.Area != "signed" || request.Last - request.First < MaxAtOnce) return false;
        request.Promise();
        request.Response.ContentLength = MaxAtOnce;
        request.Response.Headers.ContentRange = FormattableString.Invariant(
            $"bytes {request.First}-{request.First + MaxAtOnce - 1}/{request.Content.Length}");
        await request.Response.Body.WriteAsync(request.Content.AsMemory(request.First, MaxAtOnce));
        return true;
    }

    /// <summary>Each signed URL is valid for only one request.</summary>
    private static Func<HubRequest, Task<bool>> Expires()
    {
        var used = new ConcurrentDictionary<string, bool>();
        return async request =>
        {
            if (request.Area != "signed" || used.TryAdd(request.Context.Request.QueryString.Value!, true)) return false;
            await Status(request, 403);
            return true;
        };
    }
}
