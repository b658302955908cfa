using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Streams files for the node's endpoint and for the gateway, and decides how a client waits for missing data: it is
/// told to retry before the first byte, and kept alive after it. Thread-safe.
/// </summary>
public sealed class VerifiedFileStreamer(IModelFileSource source, Clock clock)
{
    private const long StallTimeoutMs = 15 * 60_000;

    private readonly RetryDelays _delays = new();

    /// <summary>Null for responses without limits.</summary>
    internal ISendLimiter? Limiter { get; init; }

    /// <summary>Writes a byte range of a file to <paramref name="output"/>, by default the response body.</summary>
    /// <exception cref="ModelEndpointException">Data is missing or corrupt, and cannot be fetched now.</exception>
    /// <exception cref="IOException">The client has disconnected or stopped reading.</exception>
    public async Task SendAsync(ServedModelFile file, ByteRange range, HttpContext context, PipeWriter? output = null)
    {
        IVerifiedFileReader? reader = null;
        try
        {
            reader = await source.OpenAsync(file, range, context);
            await CopyAsync(file, range, reader, CreateWriter(context, output), context);
        }
        catch (ModelEndpointException error) when (error.IsTemporary && !context.Response.HasStarted)
        {
            error.RetryAfter = _delays.Next(file.File.Sha256, range.First, clock.Now.MonotonicMs);
            reader?.ExpectRetry(error.RetryAfter);
            throw;
        }
        catch (VolumeNotRespondingException)
        {
            throw ModelEndpointException.Unavailable($"{file.File.Path} is on a disk that is not responding");
        }
        finally
        {
            reader?.Dispose();
        }
    }

    internal ResponseBodyWriter CreateWriter(HttpContext context, PipeWriter? output = null) =>
        new(context, output ?? context.Response.BodyWriter, Limiter, clock.Time);

    private async Task CopyAsync(
        ServedModelFile file, ByteRange range, IVerifiedFileReader reader, ResponseBodyWriter writer,
        HttpContext context)
    {
        var (offset, end) = (range.First, range.Last + 1);
        while (offset < end)
        {
            var bytes = await writer.KeepAliveAsync(ReadAsync(file, reader, offset, context));
            if (offset == range.First) _delays.Reset(file.File.Sha256, offset);
            var count = (int)Math.Min(bytes.Length, end - offset);
            offset += count;
            await writer.WriteAsync(bytes[..count], isLast: offset == end);
        }
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(
        ServedModelFile file, IVerifiedFileReader reader, long offset, HttpContext context)
    {
        var started = clock.Now;
        var bytes = await reader.ReadAsync(offset, context.RequestAborted);
        while (bytes.IsEmpty)
        {
            var delay = await reader.WaitAsync(offset, context.RequestAborted);
            context.RequestAborted.ThrowIfCancellationRequested();
            bytes = await reader.ReadAsync(offset, context.RequestAborted);
            var timeoutMs = context.Response.HasStarted
                ? StallTimeoutMs : DownloadClients.GetFirstByteTimeoutMs(context.Request, delay.IsFetching);
            if (bytes.IsEmpty && clock.Now.Since(started) >= timeoutMs)
                throw ModelEndpointException.Temporary(
                    $"{file.File.Path} of {file.Content.Entry.Model} {delay.Problem}");
        }
        return bytes;
    }
}
