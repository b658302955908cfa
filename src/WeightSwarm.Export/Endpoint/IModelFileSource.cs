using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Export.Endpoint;

/// <summary>Supplies a <see cref="VerifiedFileStreamer"/> with files, fetching what this node lacks.</summary>
public interface IModelFileSource
{
    /// <summary>Starts reading a byte range of a file for a request.</summary>
    /// <exception cref="ModelEndpointException">The file cannot be supplied now.</exception>
    Task<IVerifiedFileReader> OpenAsync(ServedModelFile file, ByteRange range, HttpContext context);
}

/// <summary>Reads a file at rising offsets, and returns only verified bytes. Calls must not overlap.</summary>
public interface IVerifiedFileReader : IDisposable
{
    /// <summary>Returns bytes from an offset on, valid until the next call; empty if none has arrived.</summary>
    /// <exception cref="ModelEndpointException">The data is damaged, or may no longer be served.</exception>
    Task<ReadOnlyMemory<byte>> ReadAsync(long offset, CancellationToken cancellation);

    /// <summary>Waits up to two seconds for the bytes that the last read lacked.</summary>
    /// <exception cref="ModelEndpointException">They are not worth waiting for.</exception>
    Task<ReadDelay> WaitAsync(long offset, CancellationToken cancellation);

    /// <summary>Estimates the time until the missing bytes can be read; 0 if it is unknown.</summary>
    long EstimateWaitMs() => 0;

    /// <summary>Keeps fetching after disposal, because the client is to come back after a delay.</summary>
    void ExpectRetry(TimeSpan delay)
    {
    }
}

/// <summary>The reason why a reader has no bytes yet.</summary>
/// <param name="Problem">Continues a sentence that starts with the file's name.</param>
/// <param name="IsFetching">Whether the bytes are on their way.</param>
public readonly record struct ReadDelay(string Problem, bool IsFetching = true);
