using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Streams files for the node's endpoint and for the gateway, and decides how a client waits for missing data: it is
/// told to retry before the first byte, and kept alive after it. Refuses a file that contradicts its commit proof.
/// Thread-safe.
/// </summary>
public sealed class VerifiedFileStreamer(
    IModelFileSource source, CommitProofProvider proofs, IReadOnlyReplicaTable table, Clock clock)
{
    private const long StallTimeoutMs = 15 * 60_000, MaxBufferedBytes = 1 << 20;

    private readonly RetryDelays _delays = new();

    /// <summary>Null for responses without limits.</summary>
    internal ISendLimiter? Limiter { get; init; }

    /// <summary>Writes a byte range of a file to <paramref name="output"/>, by default the response body.</summary>
    /// <exception cref="ModelEndpointException">Data is unavailable, or contradicts the commit proof.</exception>
    /// <exception cref="IOException">The client has disconnected or stopped reading.</exception>
    public async Task SendAsync(ServedModelFile file, ByteRange range, HttpContext context, PipeWriter? output = null)
    {
        var writer = CreateWriter(context, output);
        var isWhole = range.Length == file.File.Bytes;
        // A client would time out while a large file is fetched, so that is compared while it is sent.
        var mayFetch = !isWhole || file.File.Bytes <= MaxBufferedBytes;
        if (await CheckAsync(file, mayFetch, context) is { IsEmpty: false } content)
            await writer.WriteAsync(content.Slice((int)range.First, (int)range.Length), isLast: true);
        else await TransferAsync(file, range, context, writer, buffer: null);
    }

    /// <summary>
    /// Compares a file with its commit before any of it is sent. Reads it only once, and never if it is in Git LFS.
    /// Returns the contents if they were read and are small.
    /// </summary>
    /// <param name="file">The file.</param>
    /// <param name="mayFetch">Whether to read it even if this node does not hold it.</param>
    /// <param name="context">The request, whose response gets a warning if the file is a Git LFS pointer.</param>
    /// <exception cref="ModelEndpointException">Data is unavailable, or contradicts the commit proof.</exception>
    public async Task<ReadOnlyMemory<byte>> CheckAsync(ServedModelFile file, bool mayFetch, HttpContext context)
    {
        ApplyStatus(file, context.Response);
        var needsReading = IsUnchecked(file) && !file.IsPointer && file.File.Bytes > 0;
        if (!needsReading || !(mayFetch || IsHeld(file))) return default;
        var buffer = file.File.Bytes <= MaxBufferedBytes ? new byte[file.File.Bytes] : null;
        await TransferAsync(file, new ByteRange(0, file.File.Bytes - 1), context, writer: null, buffer);
        return buffer;
    }

    /// <summary>Whether reading a file that is not empty needs no download.</summary>
    internal bool IsHeld(ServedModelFile file)
    {
        if (file.Attached is { } attached) return attached.IsStored;
        var entry = file.Content.Entry;
        return Enumerable.Range(file.Layout.FirstPiece, file.Layout.Pieces)
            .All(piece => table.GetSliceState(entry.ModelId, entry.GetSliceIndex(piece)).Held);
    }

    internal ResponseBodyWriter CreateWriter(HttpContext context, PipeWriter? output = null) =>
        new(context, output ?? context.Response.BodyWriter, Limiter, clock.Time);

    private bool IsUnchecked(ServedModelFile file) =>
        file.Expected is { } expected && proofs.GetStatus(file.Commit, expected) == CommitFileStatus.Unchecked;

    private void ApplyStatus(ServedModelFile file, HttpResponse response)
    {
        if (file.Expected is not { } expected) return;
        var status = proofs.GetStatus(file.Commit, expected);
        if (status == CommitFileStatus.Mismatch)
            throw new ModelEndpointException(
                StatusCodes.Status409Conflict, "",
                new CommitProofPolicy().DescribeRefusal(file.Commit, expected.DescribeMismatch()));
        if (status == CommitFileStatus.LfsPointer && !response.HasStarted)
            HubResponseWriter.SetWarning(response, GitCommitFileVerifier.DescribeLfsPointer(file.File));
    }

    /// <summary>Reads a range, for a client, into a buffer for the whole file, or only to compare it.</summary>
    private async Task TransferAsync(
        ServedModelFile file, ByteRange range, HttpContext context, ResponseBodyWriter? writer, byte[]? buffer)
    {
        IVerifiedFileReader? reader = null;
        try
        {
            reader = await source.OpenAsync(file, range, context);
            await CopyAsync(file, range, reader, writer, buffer, context);
        }
        catch (ModelEndpointException error) when (error.IsTemporary && !context.Response.HasStarted)
        {
            error.RetryAfter = _delays.Next(
                file.File.Sha256, range.First, clock.Now.MonotonicMs, reader?.EstimateWaitMs() ?? 0);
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

    private async Task CopyAsync(
        ServedModelFile file, ByteRange range, IVerifiedFileReader reader, ResponseBodyWriter? writer, byte[]? buffer,
        HttpContext context)
    {
        var compares = range.Length == file.File.Bytes && IsUnchecked(file);
        using var check = compares ? new CommitFileCheck(file.Expected!) : null;
        // Another request may have found a mismatch meanwhile.
        ApplyStatus(file, context.Response);
        var (offset, end) = (range.First, range.Last + 1);
        while (offset < end)
        {
            var reading = ReadAsync(file, reader, offset, context);
            var bytes = writer is null ? await reading : await writer.KeepAliveAsync(reading);
            if (offset == range.First) _delays.Reset(file.File.Sha256, offset);
            bytes = bytes[..(int)Math.Min(bytes.Length, end - offset)];
            if (buffer is not null) bytes.CopyTo(buffer.AsMemory((int)offset));
            offset += bytes.Length;
            check?.Append(bytes.Span);
            // The last bytes wait for the result, so that the download of a false file never completes.
            if (check is not null && offset == end)
            {
                proofs.Record(file.Commit, file.Expected!, check.Finish());
                ApplyStatus(file, context.Response);
            }
            if (writer is not null) await writer.WriteAsync(bytes, isLast: offset == end);
        }
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(
        ServedModelFile file, IVerifiedFileReader reader, long offset, HttpContext context)
    {
        var (started, keepsWaiting) = (clock.Now, false);
        var bytes = await reader.ReadAsync(offset, context.RequestAborted);
        while (bytes.IsEmpty)
        {
            var delay = await reader.WaitAsync(offset, context.RequestAborted);
            context.RequestAborted.ThrowIfCancellationRequested();
            bytes = await reader.ReadAsync(offset, context.RequestAborted);
            // Many clients never retry, so a refusal would fail a download whose data is arriving.
            keepsWaiting = keepsWaiting || (DownloadClients.CanBeHeld(context.Request) && reader.EstimateWaitMs() > 0);
            var timeoutMs = context.Response.HasStarted || keepsWaiting
                ? StallTimeoutMs : DownloadClients.GetFirstByteTimeoutMs(context.Request, delay.IsFetching);
            if (bytes.IsEmpty && clock.Now.Since(started) >= timeoutMs)
                throw ModelEndpointException.Temporary(
                    $"{file.File.Path} of {file.Content.Entry.Model} {delay.Problem}");
        }
        return bytes;
    }
}
