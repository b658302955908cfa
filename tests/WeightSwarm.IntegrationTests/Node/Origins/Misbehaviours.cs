using System.Globalization;
using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace WeightSwarm.IntegrationTests.Node.Origins;

/// <summary>Known ways in which origin servers misbehave.</summary>
internal static class Misbehaviours
{
    private const int Times = 2, MaxResponseBytes = 100_000;

    /// <summary>Returns the misbehaviour with the given name.</summary>
    public static Misbehaviour FromName(string name) => name switch
    {
        "none" => _ => Task.FromResult(false),
        "forbidden" => ForFirstRequests(Status(403)),
        "busy" => ForFirstRequests(Status(429, "1")),
        "error-500" => ForFirstRequests(Status(500)),
        "error-502" => ForFirstRequests(Status(502)),
        "error-503" => ForFirstRequests(Status(503, "1")),
        "hangs-up" => ForFirstRequests(HangUp),
        "silent" => ForFirstRequests(NeverRespond),
        "stalls" => ForFirstRequests(Stall),
        "truncates" => ForFirstRequests(Truncate),
        "wrong-range" => ForFirstRequests(WrongRange),
        "wrong-length" => ForFirstRequests(WrongLength),
        "page" => ForFirstRequests(SendLoginPage),
        "gzip" => ForFirstRequests(Gzip),
        "no-ranges" => IgnoreRange,
        "caps" => Cap,
        "hangs-up-after-a-part" => CutOff,
        "redirects" => Redirects(int.MaxValue),
        "expires" => Redirects(uses: 1),
        "expires-in-the-middle" => Redirects(uses: 1, cuts: true),
        "redirect-loop" => ForFirstRequests(RedirectTo("/files/"), times: 7),
        "redirect-to-private" => ForFirstRequests(RedirectTo("http://10.255.255.1/")),
        "redirect-to-file" => ForFirstRequests(RedirectTo("file:///etc/")),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "unknown"),
    };

    /// <summary>Always corrupts one byte of one file.</summary>
    public static Misbehaviour WrongBytes(string path, int at) => async request =>
    {
        if (request.Path != path || at < request.First || at > request.Last) return false;
        var content = request.Content[request.First..(request.Last + 1)];
        content[at - request.First] ^= 1;
        request.SetRangeHeaders();
        await request.Response.Body.WriteAsync(content);
        return true;
    };

    private static Misbehaviour ForFirstRequests(Func<OriginRequest, Task> respond, int times = Times) =>
        async request =>
    {
        if (request.Number > times) return false;
        await respond(request);
        return true;
    };

    private static Func<OriginRequest, Task> Status(int status, string? retryAfter = null) => request =>
    {
        request.Response.StatusCode = status;
        if (retryAfter is not null) request.Response.Headers.RetryAfter = retryAfter;
        return request.Response.WriteAsync("go away");
    };

    private static Task HangUp(OriginRequest request)
    {
        request.Context.Abort();
        return Task.CompletedTask;
    }

    private static async Task NeverRespond(OriginRequest request)
    {
        var gone = new TaskCompletionSource();
        using var _ = request.Context.RequestAborted.Register(gone.SetResult);
        await gone.Task;
    }

    private static async Task Stall(OriginRequest request)
    {
        request.SetRangeHeaders();
        await request.SendAsync((request.Last - request.First + 1) / 2);
        await NeverRespond(request);
    }

    private static async Task Truncate(OriginRequest request)
    {
        request.SetRangeHeaders();
        await request.SendAsync((request.Last - request.First + 1) / 2);
        request.Context.Abort();
    }

    private static async Task WrongRange(OriginRequest request)
    {
        request.SetRangeHeaders();
        var (first, last) = (Math.Max(0, request.First - 1), request.Last - (request.First == 0 ? 1 : 0));
        if (first == request.First && last == request.Last) last = request.First;
        request.Response.ContentLength = last - first + 1;
        request.Response.Headers.ContentRange =
            string.Create(CultureInfo.InvariantCulture, $"bytes {first}-{last}/{request.Content.Length}");
        await request.Response.Body.WriteAsync(request.Content.AsMemory(first, last - first + 1));
    }

    private static async Task WrongLength(OriginRequest request)
    {
        request.SetRangeHeaders();
        request.Response.Headers.ContentRange =
            $"bytes {request.First}-{request.Last}/{request.Content.Length + 1}";
        await request.SendAsync(request.Last - request.First + 1);
    }

    private static async Task SendLoginPage(OriginRequest request)
    {
        var page = Encoding.UTF8.GetBytes("<html>sign in, please</html>");
        request.Response.ContentType = "text/html; charset=utf-8";
        request.Response.ContentLength = page.Length;
        await request.Response.Body.WriteAsync(page);
    }

    private static async Task Gzip(OriginRequest request)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
            gzip.Write(request.Content);
        request.Response.Headers.ContentEncoding = "gzip";
        await request.Response.Body.WriteAsync(packed.ToArray());
    }

    private static async Task<bool> IgnoreRange(OriginRequest request)
    {
        request.Response.ContentLength = request.Content.Length;
        try
        {
            await request.Response.Body.WriteAsync(request.Content);
        }
        catch (OperationCanceledException)
        {
            // The client disconnected once it had the part it needed.
        }
        return true;
    }

    /// <summary>Caps the length of each range and reports the shorter range (RFC 9110 section 14.2).</summary>
    private static async Task<bool> Cap(OriginRequest request)
    {
        if (request.Last - request.First < MaxResponseBytes) return false;
        var part = request with { Last = request.First + MaxResponseBytes - 1 };
        part.SetRangeHeaders();
        await part.SendAsync(MaxResponseBytes);
        return true;
    }

    /// <summary>Announces the full range, but closes the connection after the capped length.</summary>
    private static async Task<bool> CutOff(OriginRequest request)
    {
        if (request.Last - request.First < MaxResponseBytes) return false;
        request.SetRangeHeaders();
        await request.SendAsync(MaxResponseBytes);
        request.Context.Abort();
        return true;
    }

    private static Func<OriginRequest, Task> RedirectTo(string where) => request =>
    {
        request.Response.Redirect(where + EscapePath(request.Path));
        return Task.CompletedTask;
    };

    private static string EscapePath(string path) => string.Join('/', path.Split('/').Select(Uri.EscapeDataString));

    /// <summary>Redirects to signed URLs, each of which returns 403 after the given number of uses.</summary>
    private static Misbehaviour Redirects(int uses, bool cuts = false)
    {
        var issued = 0;
        var used = new System.Collections.Concurrent.ConcurrentDictionary<string, int>();
        return async request =>
        {
            if (request.Area == "files")
            {
                request.Response.Redirect(string.Create(CultureInfo.InvariantCulture,
                    $"/signed/{EscapePath(request.Path)}?X-Amz-Expires=3600" +
                $"&X-Amz-Signature={Interlocked.Increment(ref issued)}"));
                return true;
            }
            var signature = request.Context.Request.Query["X-Amz-Signature"].ToString();
            if (used.AddOrUpdate(signature, 1, (_, n) => n + 1) > uses)
            {
                await Status(403)(request);
                return true;
            }
            if (!cuts || request.Number > Times || request.Last - request.First < 1000) return false;
            await Truncate(request);
            return true;
        };
    }
}
