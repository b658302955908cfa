using System.Buffers;
using System.Net.Sockets;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>A download origin's HTTP response that contains the requested byte range or a prefix of it.</summary>
public sealed class HttpRangeResponse(HttpResponseMessage response, Stream body, long skip, long last) : IDisposable
{
    /// <summary>Number of body bytes before the first requested byte.</summary>
    internal long Skip => skip;

    /// <summary>File offset of the last byte in the response.</summary>
    public long Last => last;

    /// <summary>Reads the next bytes; returns 0 and the problem if the response ends early or stalls.</summary>
    public async Task<(int Read, OriginError? Error)> ReadAsync(
        Memory<byte> buffer, TimingProfile timings, Clock clock, CancellationToken cancellation)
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
            return (0, new OriginError(OriginErrorKind.Stalled, "the server stalled in the middle of a response"));
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            return (0, ConnectionLost($"the connection was lost: {e.Message}"));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => response.Dispose();

    private static OriginError ConnectionLost(string detail) => new(OriginErrorKind.Failing, detail);
}

/// <summary>
/// Downloads byte ranges from a model's download origin, following redirects and caching their targets. If a cached
/// target fails, the origin is asked again; all other retries are left to the caller.
/// </summary>
public sealed class HttpRangeDownloader(RestrictedHttpClient client, Clock clock)
{
    private const int BufferBytes = 64 << 10;

    /// <summary>
    /// Called with the size of each block that <see cref="CopyAsync"/> receives, to count and limit the traffic. Null
    /// when the data goes to the BitTorrent engine, which counts and limits it itself.
    /// </summary>
    public Func<int, CancellationToken, Task>? OnReceived { get; init; }

    /// <summary>
    /// Whether a range may be cut out of a response that has the whole file. If false, such a response gives the error
    /// <see cref="OriginErrorKind.RangeIgnored"/>.
    /// </summary>
    public bool SkipsToRange { get; init; } = true;

    /// <summary>
    /// Whether the origin is a hub, so that an error from a redirect's target on another server is reported as
    /// <see cref="OriginErrorKind.Failing"/>. Any other origin may redirect to a login page, or to a new site that
    /// lacks the file.
    /// </summary>
    public bool IsHub { get; init; }

    /// <summary>
    /// Makes one range request, within the server's concurrency limit, and passes the bytes and their file offset to
    /// <paramref name="write"/> until it returns false. Returns the number of bytes delivered, and the error if the
    /// range is incomplete.
    /// </summary>
    public async Task<(long Bytes, OriginError? Error)> CopyAsync(
        SemaphoreSlim slots, OriginFileUrls files, int file, ByteRange range, Func<TimingProfile> timings,
        Func<ReadOnlyMemory<byte>, long, ValueTask<bool>> write, CancellationToken cancellation)
    {
        await slots.WaitAsync(cancellation);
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
                if (skip > 0) skip -= read;
                else (isWanted, at) = (await write(buffer.AsMemory(0, read), at), at + read);
                if (OnReceived is not null) await OnReceived(read, cancellation);
            }
            var bytes = at - range.First;
            return (bytes, HttpRangeResponseValidator.CheckPartialDelivery(error, bytes, isComplete: at > range.Last));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            slots.Release();
        }
    }

    /// <summary>
    /// Requests a range of a file. Returns the response, which the caller disposes, or else the error.
    /// </summary>
    public async Task<(HttpRangeResponse? Response, OriginError? Error)> OpenAsync(
        OriginFileUrls files, int file, ByteRange range, TimingProfile timings, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(timings.OriginStallMs), clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var error = new OriginError(OriginErrorKind.Stalled, "the server is not responding");
        try
        {
            (var rangeResponse, error) = await FollowAsync(files, file, range, linked.Token);
            if (rangeResponse is not null) return (rangeResponse, null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Timed out.
        }
        catch (ForbiddenAddressException e)
        {
            error = new OriginError(OriginErrorKind.NotAllowed, e.Message);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException)
        {
            error = new OriginError(OriginErrorKind.Failing, $"the server cannot be reached: {e.Message}");
        }
        // The origin may redirect somewhere better next time.
        files.ForgetTarget(file);
        return (null, error);
    }

    private async Task<(HttpRangeResponse?, OriginError?)> FollowAsync(
        OriginFileUrls files, int file, ByteRange range, CancellationToken cancellation)
    {
        var url = files.GetOriginUrl(file);
        if (files.FindTarget(file, clock.Now.MonotonicMs) is { } cached)
        {
            var response = await GetAsync(files, cached, range, cancellation);
            if (response.IsSuccessStatusCode || (cached == url && HttpRedirectPolicy.GetLocation(response) is null))
                return await ValidateAsync(files, file, cached, range, response, cancellation);
            // The cached target has expired or moved; ask the origin again.
            response.Dispose();
            files.ForgetTarget(file);
        }
        for (var hops = 0; hops <= HttpRedirectPolicy.MaxHops; hops++)
        {
            var response = await ResolveAsync(files, file, url, range, cancellation);
            if (HttpRedirectPolicy.GetLocation(response) is not { } location)
            {
                var (rangeResponse, error) = await ValidateAsync(files, file, url, range, response, cancellation);
                if (rangeResponse is not null) CacheTarget(files, file, url);
                return (rangeResponse, error);
            }
            response.Dispose();
            if (HttpRedirectPolicy.GetTarget(url, location, out var fault) is not { } next)
                return (null, new OriginError(OriginErrorKind.NotAllowed, fault));
            url = next;
        }
        return (null, new OriginError(
            OriginErrorKind.NotAllowed, $"the server redirects more than {HttpRedirectPolicy.MaxHops} times"));
    }

    /// <summary>
    /// Requests a URL that may redirect. A Hugging Face <c>/resolve/</c> URL is first requested without a Range header,
    /// because the signed redirect URL might otherwise be valid for that one range only.
    /// </summary>
    private async Task<HttpResponseMessage> ResolveAsync(
        OriginFileUrls files, int file, Uri url, ByteRange range, CancellationToken cancellation)
    {
        if (url.AbsolutePath.Contains("/resolve/", StringComparison.Ordinal))
        {
            var response = await GetAsync(files, url, range: null, cancellation);
            if (response.StatusCode != HttpStatusCode.OK || range.Length == files[file].Bytes) return response;
            // This server sends the file itself.
            response.Dispose();
        }
        return await GetAsync(files, url, range, cancellation);
    }

    /// <summary>Sends one request, and repeats it anonymously if the server rejects the token.</summary>
    private async Task<HttpResponseMessage> GetAsync(
        OriginFileUrls files, Uri url, ByteRange? range, CancellationToken cancellation)
    {
        var token = files.GetToken(url);
        var response = await client.GetAsync(url, range, token, cancellation);
        if (token.Length == 0 || response.StatusCode != HttpStatusCode.Unauthorized) return response;
        response.Dispose();
        var anonymous = await client.GetAsync(url, range, token: "", cancellation);
        // If that fails too, the token may still be needed.
        if ((int)anonymous.StatusCode < 400) files.IsTokenRejected = true;
        else ServerReason.CopyTokenRejection(response, anonymous);
        return anonymous;
    }

    private async Task<(HttpRangeResponse?, OriginError?)> ValidateAsync(
        OriginFileUrls files, int file, Uri url, ByteRange range, HttpResponseMessage response,
        CancellationToken cancellation)
    {
        var (path, bytes) = files[file];
        var isIgnored = !SkipsToRange && response.StatusCode == HttpStatusCode.OK && range.Length < bytes;
        var error = HttpRangeResponseValidator.Validate(
            response, isIgnored ? new ByteRange(0, bytes - 1) : range, path, bytes, clock.Time.GetUtcNow());
        if (isIgnored) error ??= new OriginError(OriginErrorKind.RangeIgnored, "the server ignores range requests");
        if (error is null)
            return (new HttpRangeResponse(
                response, await response.Content.ReadAsStreamAsync(cancellation),
                HttpRangeResponseValidator.GetBytesToSkip(response, range),
                HttpRangeResponseValidator.GetLastOffset(response, range)), null);
        if (IsHub && !HttpRedirectPolicy.IsSameServer(files.GetOriginUrl(file), url))
            error = HttpRangeResponseValidator.ToStorageOutage(error, url, response, clock.Time.GetUtcNow());
        error = error with { Reason = files.ReadReason(response) };
        response.Dispose();
        return (null, error);
    }

    private void CacheTarget(OriginFileUrls files, int file, Uri target)
    {
        var now = clock.Now;
        files.SetTarget(file, target, now.MonotonicMs + HttpRedirectPolicy.GetLifetimeMs(target, now.UnixMs));
    }
}
