using System.Net.Sockets;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>An answer of an origin that is what was asked for, or its beginning.</summary>
internal sealed class RangeAnswer(HttpResponseMessage response, Stream body, long skip, long last) : IDisposable
{
    /// <summary>Bytes before the first wanted one.</summary>
    public long Skip => skip;

    /// <summary>The last byte of the file that it gives.</summary>
    public long Last => last;

    /// <summary>The next bytes; none, and what is wrong, where the answer ends early or stalls.</summary>
    public async Task<(int Read, OriginTrouble? Trouble)> ReadAsync(
        Memory<byte> buffer, Pace pace, Clock clock, CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(pace.OriginStallMs), clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        try
        {
            var read = await body.ReadAsync(buffer, either.Token);
            return read > 0 ? (read, null) : (0, Cut("its answer ends too early"));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (0, new OriginTrouble(OriginFault.Stalled, "it stopped in the middle of an answer"));
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            return (0, Cut($"the connection was cut: {e.Message}"));
        }
    }

    public void Dispose() => response.Dispose();

    private static OriginTrouble Cut(string detail) => new(OriginFault.Failing, detail);
}

/// <summary>
/// Asks an origin for a range once, following its redirects, and asking the origin itself anew when the place that it
/// redirected to before refuses.
/// </summary>
internal sealed class RangeSource(OriginClient client, Clock clock)
{
    /// <summary>The answer, or what is wrong.</summary>
    public async Task<(RangeAnswer? Answer, OriginTrouble? Trouble)> OpenAsync(
        OriginFiles files, int file, ByteRange range, Pace pace, CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(pace.OriginStallMs), clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        var trouble = new OriginTrouble(OriginFault.Stalled, "it does not answer");
        try
        {
            (var answer, trouble) = await FollowAsync(files, file, range, either.Token);
            if (answer is not null) return (answer, null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Its time is over.
        }
        catch (OriginAddressException e)
        {
            trouble = new OriginTrouble(OriginFault.NotAllowed, e.Message);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException)
        {
            trouble = new OriginTrouble(OriginFault.Failing, $"it cannot be reached: {e.Message}");
        }
        // The origin may know a better place by now.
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
                // What it was redirected to earlier has expired, or moved: the origin says where it is now.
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
            OriginFault.NotAllowed, $"it redirects more than {RedirectRule.MaxHops} times"));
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
        // From an origin that answers itself now there is nothing to remember.
        if (target == files.HomeOf(file)) return;
        var now = clock.Now;
        files.Redirected(file, target, now.MonotonicMs + RedirectRule.LifetimeMs(target, now.UnixMs));
    }
}
