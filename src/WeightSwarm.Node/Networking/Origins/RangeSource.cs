using System.Net.Sockets;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>An origin's response that contains the requested range or a prefix of it.</summary>
internal sealed class RangeAnswer(HttpResponseMessage response, Stream body, long skip, long last) : IDisposable
{
    /// <summary>Number of body bytes before the first requested byte.</summary>
    public long Skip => skip;

    /// <summary>File offset of the last byte in the response.</summary>
    public long Last => last;

    /// <summary>Reads the next bytes; returns 0 and the problem if the response ends early or stalls.</summary>
    public async Task<(int Read, OriginTrouble? Trouble)> ReadAsync(
        Memory<byte> buffer, Pace pace, Clock clock, CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(pace.OriginStallMs), clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        try
        {
            var read = await body.ReadAsync(buffer, either.Token);
            return read > 0 ? (read, null) : (0, Cut("the response ended early"));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (0, new OriginTrouble(OriginFault.Stalled, "the server stalled in the middle of a response"));
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            return (0, Cut($"the connection was lost: {e.Message}"));
        }
    }

    public void Dispose() => response.Dispose();

    private static OriginTrouble Cut(string detail) => new(OriginFault.Failing, detail);
}

/// <summary>
/// Requests a range from an origin once, following redirects. Falls back to the origin itself if a cached redirect
/// target rejects the request.
/// </summary>
internal sealed class RangeSource(OriginClient client, Clock clock)
{
    /// <summary>Returns the response or the problem.</summary>
    public async Task<(RangeAnswer? Answer, OriginTrouble? Trouble)> OpenAsync(
        OriginFiles files, int file, ByteRange range, Pace pace, CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(pace.OriginStallMs), clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        var trouble = new OriginTrouble(OriginFault.Stalled, "the server is not responding");
        try
        {
            (var answer, trouble) = await FollowAsync(files, file, range, either.Token);
            if (answer is not null) return (answer, null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Timed out.
        }
        catch (OriginAddressException e)
        {
            trouble = new OriginTrouble(OriginFault.NotAllowed, e.Message);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException)
        {
            trouble = new OriginTrouble(OriginFault.Failing, $"the server cannot be reached: {e.Message}");
        }
        // The origin may redirect somewhere better next time.
        files.ForgetTarget(file);
        return (null, trouble);
    }

    private async Task<(RangeAnswer?, OriginTrouble?)> FollowAsync(
        OriginFiles files, int file, ByteRange range, CancellationToken cancellation)
    {
        var url = files.UrlOf(file, clock.Now.MonotonicMs);
        for (var hops = 0; hops <= RedirectRule.MaxHops; hops++)
        {
            var response = await client.GetAsync(url, range, files.TokenFor(url), cancellation);
            if (RedirectRule.LocationOf(response) is { } location)
            {
                response.Dispose();
                if (RedirectRule.Next(url, location, out var fault) is not { } next)
                    return (null, new OriginTrouble(OriginFault.NotAllowed, fault));
                url = next;
                continue;
            }
            if (hops == 0 && files.IsRedirected(file, url) && !response.IsSuccessStatusCode)
            {
                // The cached target has expired or moved; ask the origin again.
                response.Dispose();
                files.ForgetTarget(file);
                url = files.HomeOf(file);
                continue;
            }
            var (answer, trouble) = await JudgeAsync(files, file, range, response, cancellation);
            if (answer is not null && hops > 0) Remember(files, file, url);
            return (answer, trouble);
        }
        return (null, new OriginTrouble(
            OriginFault.NotAllowed, $"the server redirects more than {RedirectRule.MaxHops} times"));
    }

    private async Task<(RangeAnswer?, OriginTrouble?)> JudgeAsync(
        OriginFiles files, int file, ByteRange range, HttpResponseMessage response, CancellationToken cancellation)
    {
        var (path, bytes) = files[file];
        if (AnswerRule.Judge(response, range, path, bytes, clock.Time.GetUtcNow()) is not { } trouble)
            return (new RangeAnswer(
                response, await response.Content.ReadAsStreamAsync(cancellation),
                AnswerRule.Skip(response, range), AnswerRule.Last(response, range)), null);
        response.Dispose();
        return (null, trouble);
    }

    private void Remember(OriginFiles files, int file, Uri target)
    {
        // Nothing to cache if the origin now serves the file itself.
        if (target == files.HomeOf(file)) return;
        var now = clock.Now;
        files.Redirected(file, target, now.MonotonicMs + RedirectRule.LifetimeMs(target, now.UnixMs));
    }
}
