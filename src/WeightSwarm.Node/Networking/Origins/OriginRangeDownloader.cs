using System.Buffers;
using System.Net.Sockets;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>A download origin's HTTP response that contains the requested byte range or a prefix of it.</summary>
internal sealed class OriginRangeResponse(HttpResponseMessage response, Stream body, long skip, long last) : IDisposable
{
    /// <summary>Number of body bytes before the first requested byte.</summary>
    public long Skip => skip;

    /// <summary>File offset of the last byte in the response.</summary>
    public long Last => last;

    /// <summary>Reads the next bytes; returns 0 and the problem if the response ends early or stalls.</summary>
    public async Task<(int Read, DownloadOriginError? Error)> ReadAsync(
        Memory<byte> buffer, Timings timings, Clock clock, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(timings.OriginStallMs), clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            var read = await body.ReadAsync(buffer, linked.Token);
            return read > 0 ? (read, null) : (0, ConnectionLost("the response ended early"));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (0, new DownloadOriginError(
                DownloadOriginErrorKind.Stalled, "the server stalled in the middle of a response"));
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            return (0, ConnectionLost($"the connection was lost: {e.Message}"));
        }
    }

    public void Dispose() => response.Dispose();

    private static DownloadOriginError ConnectionLost(string detail) => new(DownloadOriginErrorKind.Failing, detail);
}

/// <summary>
/// Requests a byte range from a download origin once, following redirects. Falls back to the origin's own URL if a
/// cached redirect target rejects the request.
/// </summary>
internal sealed class OriginRangeDownloader(OriginHttpClient client, Clock clock)
{
    private const int BufferBytes = 64 << 10;

    /// <summary>
    /// Called with the size of each block that <see cref="CopyAsync"/> receives. A web seed leaves it unset, because
    /// its torrent engine counts the same bytes.
    /// </summary>
    public Action<long>? OnReceived { get; init; }

    /// <summary>
    /// Makes one range request, within the server's concurrency limit, and passes the bytes and their file offset to
    /// <paramref name="write"/> until it returns false. Returns the number of bytes delivered, and the error if the
    /// range is incomplete.
    /// </summary>
    public async Task<(long Bytes, DownloadOriginError? Error)> CopyAsync(
        DownloadOriginThrottle server, DownloadOriginFileUrls files, int file, ByteRange range, Func<Timings> timings,
        Func<ReadOnlyMemory<byte>, long, ValueTask<bool>> write, CancellationToken cancellation)
    {
        await server.Slots.WaitAsync(cancellation);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var (response, error) = await OpenAsync(files, file, range, timings(), cancellation);
            using var _ = response;
            var (skip, at) = (response?.Skip ?? 0, range.First);
            for (var isWanted = true; isWanted && at <= response?.Last;)
            {
                var maxBytes = (int)Math.Min(BufferBytes, skip > 0 ? skip : response.Last + 1 - at);
                (var read, error) =
                    await response.ReadAsync(buffer.AsMemory(0, maxBytes), timings(), clock, cancellation);
                if (error is not null) break;
                OnReceived?.Invoke(read);
                if (skip > 0) skip -= read;
                else (isWanted, at) = (await write(buffer.AsMemory(0, read), at), at + read);
            }
            var bytes = at - range.First;
            return (bytes, HttpRangeResponseValidator.CheckPartialDelivery(error, bytes, isComplete: at > range.Last));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            server.Slots.Release();
        }
    }

    public async Task<(OriginRangeResponse? Response, DownloadOriginError? Error)> OpenAsync(
        DownloadOriginFileUrls files, int file, ByteRange range, Timings timings, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(timings.OriginStallMs), clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var diagnostic = new DownloadOriginError(DownloadOriginErrorKind.Stalled, "the server is not responding");
        try
        {
            (var rangeResponse, diagnostic) = await FollowAsync(files, file, range, linked.Token);
            if (rangeResponse is not null) return (rangeResponse, null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Timed out.
        }
        catch (OriginAddressException e)
        {
            diagnostic = new DownloadOriginError(DownloadOriginErrorKind.NotAllowed, e.Message);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException)
        {
            diagnostic = new DownloadOriginError(
                DownloadOriginErrorKind.Failing, $"the server cannot be reached: {e.Message}");
        }
        // The origin may redirect somewhere better next time.
        files.ForgetTarget(file);
        return (null, diagnostic);
    }

    private async Task<(OriginRangeResponse?, DownloadOriginError?)> FollowAsync(
        DownloadOriginFileUrls files, int file, ByteRange range, CancellationToken cancellation)
    {
        var url = files.GetCurrentUrl(file, clock.Now.MonotonicMs);
        for (var hops = 0; hops <= HttpRedirectPolicy.MaxHops; hops++)
        {
            var response = await client.GetAsync(url, range, files.GetToken(url), cancellation);
            if (HttpRedirectPolicy.GetLocation(response) is { } location)
            {
                response.Dispose();
                if (HttpRedirectPolicy.GetTarget(url, location, out var fault) is not { } next)
                    return (null, new DownloadOriginError(DownloadOriginErrorKind.NotAllowed, fault));
                url = next;
                continue;
            }
            if (hops == 0 && files.IsRedirected(file, url) && !response.IsSuccessStatusCode)
            {
                // The cached target has expired or moved; ask the origin again.
                response.Dispose();
                files.ForgetTarget(file);
                url = files.GetOriginUrl(file);
                continue;
            }
            var (rangeResponse, diagnostic) = await ValidateAsync(files, file, range, response, cancellation);
            if (rangeResponse is not null && hops > 0) CacheRedirect(files, file, url);
            return (rangeResponse, diagnostic);
        }
        return (null, new DownloadOriginError(
            DownloadOriginErrorKind.NotAllowed, $"the server redirects more than {HttpRedirectPolicy.MaxHops} times"));
    }

    private async Task<(OriginRangeResponse?, DownloadOriginError?)> ValidateAsync(
        DownloadOriginFileUrls files, int file, ByteRange range, HttpResponseMessage response,
        CancellationToken cancellation)
    {
        var (path, bytes) = files[file];
        if (HttpRangeResponseValidator.Validate(
            response, range, path, bytes, clock.Time.GetUtcNow()) is not { } diagnostic)
            return (new OriginRangeResponse(
                response, await response.Content.ReadAsStreamAsync(cancellation),
                HttpRangeResponseValidator.GetBytesToSkip(response, range),
                HttpRangeResponseValidator.GetLastOffset(response, range)), null);
        response.Dispose();
        return (null, diagnostic);
    }

    private void CacheRedirect(DownloadOriginFileUrls files, int file, Uri target)
    {
        // Nothing to cache if the origin now serves the file itself.
        if (target == files.GetOriginUrl(file)) return;
        var now = clock.Now;
        files.SetRedirectTarget(file, target, now.MonotonicMs + HttpRedirectPolicy.GetLifetimeMs(target, now.UnixMs));
    }
}
