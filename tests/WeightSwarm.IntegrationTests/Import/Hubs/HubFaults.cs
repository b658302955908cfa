using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Known ways in which hubs misbehave. Most are temporary.</summary>
internal static class HubFaults
{
    private const int Times = 2, MaxRangeBytes = 300_000;

    public static Func<HubRequest, Task<bool>> FromName(string name) => name switch
    {
        "busy" => ForFirstRequests(request => SendStatus(request, 429)),
        "error-503" => ForFirstRequests(request => SendStatus(request, 503)),
        "hangs-up" => ForFirstRequests(HangUp),
        "silent" => ForFirstRequests(NeverRespond),
        "truncates" => ForFirstFileRequests(request => SendHalf(request, HangUp)),
        "caps" => Cap,
        "stalls" => ForFirstFileRequests(request => SendHalf(request, NeverRespond)),
        "expires" => ExpireSignedUrls(),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "unknown"),
    };

    /// <summary>Serves only files, as some mirrors do.</summary>
    public static Task<bool> NoGit(HubRequest request)
    {
        if (request.Area == "git") request.Response.StatusCode = StatusCodes.Status404NotFound;
        return Task.FromResult(request.Area == "git");
    }

    /// <summary>Corrupts one byte of a file, so that it no longer matches the listed hash.</summary>
    public static Func<HubRequest, Task<bool>> WrongByte(string path, int times) => async request =>
    {
        if (request.Area != "signed" || request.Path != path || Interlocked.Decrement(ref times) < 0) return false;
        var content = request.Content[request.First..(request.Last + 1)];
        content[0] ^= 1;
        request.SetSuccessHeaders();
        await request.Response.Body.WriteAsync(content);
        return true;
    };

    /// <summary>Delays matching requests for large files until a task completes.</summary>
    public static Func<HubRequest, Task<bool>> Hold(Predicate<HubRequest> matches, Task until) => async request =>
    {
        if (request.Area != "signed" || !matches(request)) return false;
        await until.WaitAsync(request.Context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return request.Context.RequestAborted.IsCancellationRequested;
    };

    private static Func<HubRequest, Task<bool>> ForFirstRequests(Func<HubRequest, Task> respond) => async request =>
    {
        if (request.Number > Times) return false;
        await respond(request);
        return true;
    };

    private static Func<HubRequest, Task<bool>> ForFirstFileRequests(Func<HubRequest, Task> respond) => async request =>
    {
        if (request.Area != "signed" || request.Number > Times || request.Content.Length == 0) return false;
        await respond(request);
        return true;
    };

    private static Task SendStatus(HubRequest request, int status)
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

    private static async Task NeverRespond(HubRequest request)
    {
        var aborted = new TaskCompletionSource();
        using var _ = request.Context.RequestAborted.Register(aborted.SetResult);
        await aborted.Task;
    }

    private static async Task SendHalf(HubRequest request, Func<HubRequest, Task> then)
    {
        request.SetSuccessHeaders();
        await request.Response.Body.WriteAsync(
            request.Content.AsMemory(request.First, (request.Last - request.First + 1) / 2));
        await request.Response.Body.FlushAsync();
        await then(request);
    }

    /// <summary>Caps the length of each range and reports that in Content-Range (RFC 9110 section 14.2).</summary>
    private static async Task<bool> Cap(HubRequest request)
    {
        if (request.Area != "signed" || request.Last - request.First < MaxRangeBytes) return false;
        request.SetSuccessHeaders();
        request.Response.ContentLength = MaxRangeBytes;
        request.Response.Headers.ContentRange = FormattableString.Invariant(
            $"bytes {request.First}-{request.First + MaxRangeBytes - 1}/{request.Content.Length}");
        await request.Response.Body.WriteAsync(request.Content.AsMemory(request.First, MaxRangeBytes));
        return true;
    }

    /// <summary>Each signed URL is valid for only one request.</summary>
    private static Func<HubRequest, Task<bool>> ExpireSignedUrls()
    {
        var used = new ConcurrentDictionary<string, bool>();
        return async request =>
        {
            if (request.Area != "signed" || used.TryAdd(request.Context.Request.QueryString.Value!, true)) return false;
            await SendStatus(request, 403);
            return true;
        };
    }
}
