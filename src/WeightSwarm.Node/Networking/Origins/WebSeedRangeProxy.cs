using System.Security.Cryptography;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Relays a byte range from a download origin to the torrent engine. After a failure it backs off and resumes, and
/// eventually gives up by sending nothing more. Uses one buffer per request.
/// </summary>
internal sealed partial class WebSeedRangeProxy(Func<TimingProfile> timings, Clock clock, ILogger log)
{
    // A request that makes no progress is held for this many times OriginWaitMs; the engine's own timeout is longer.
    private const int HoldWaits = 3;

    /// <summary>Streams a byte range of a file to the torrent engine; false if the engine should retry later.</summary>
    public async Task<bool> RunAsync(
        ModelOriginState model, int file, ByteRange range,
        Func<ReadOnlyMemory<byte>, CancellationToken, Task> write, CancellationToken cancellation)
    {
        var downloader = new HttpRangeDownloader(model.Client, clock);
        var verifier = model.TakeVerifier(file, range.First);
        try
        {
            var until = ComputeDeadline();
            for (var offset = range.First; offset <= range.Last;)
            {
                if (!await WaitForBackoffAsync(model, until, cancellation)) return false;
                var (received, error) = await downloader.CopyAsync(
                    model.Server.Slots, model.Files, file, range with { First = offset }, timings, WriteAsync,
                    cancellation);
                offset += received;
                if (error is not null && verifier?.BadPiece is null) RecordFailure(model, error);
                if (received > 0) until = ComputeDeadline();
                if (verifier?.BadPiece is { } bad) return OnBadPiece(model, bad);
            }
            var now = clock.Now.MonotonicMs;
            model.Health.RecordSuccess(now);
            model.Server.Health.RecordSuccess(now);
            return true;
        }
        finally
        {
            if (verifier is { BadPiece: null }) model.ReturnVerifier(file, verifier);
            else verifier?.Dispose();
        }

        async ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> bytes, long _)
        {
            await write(bytes, cancellation);
            verifier?.Append(bytes.Span);
            return verifier?.BadPiece is null;
        }
    }

    private long ComputeDeadline() => clock.Now.MonotonicMs + HoldWaits * timings().OriginWaitMs;

    /// <summary>Waits until the download server may be retried; false if that would take too long.</summary>
    private async Task<bool> WaitForBackoffAsync(ModelOriginState model, long until, CancellationToken cancellation)
    {
        while (true)
        {
            var now = clock.Now.MonotonicMs;
            if (model.Health.GetRemainingBackoffMs(now) > 0 || now > until) return false;
            var wait = model.Server.Health.GetRemainingBackoffMs(now);
            if (wait == 0) return true;
            if (now + wait > until) return false;
            await Task.Delay(TimeSpan.FromMilliseconds(wait), clock.Time, cancellation);
        }
    }

    private void RecordFailure(ModelOriginState model, OriginError error)
    {
        var (health, now) = (error.IsServerWide ? model.Server.Health : model.Health, clock.Now.MonotonicMs);
        health.RecordFailure(error, timings(), now, RandomNumberGenerator.GetInt32(1000), model.MaxBackoffMs);
        LogDiagnostic(model.Served.Name, model.Origin, error.Detail, health.GetRemainingBackoffMs(now));
    }

    /// <summary>Suspends a download origin that sent a corrupt piece. Returns false, to end the request.</summary>
    private bool OnBadPiece(ModelOriginState model, int piece)
    {
        var error = new OriginError(OriginErrorKind.WrongBytes, $"piece {piece} failed its hash check");
        model.Health.RecordFailure(error, timings(), clock.Now.MonotonicMs, 0);
        LogBadPiece(model.Served.Name, model.Origin, piece);
        return false;
    }

    [LoggerMessage(2060, LogLevel.Information, "{Model}: origin {Origin}: {Detail}; retrying in {WaitMs} ms")]
    private partial void LogDiagnostic(string model, OriginUrl origin, string detail, long waitMs);

    [LoggerMessage(2061, LogLevel.Warning,
        "{Model}: origin {Origin} sent corrupt data for piece {Piece} and will not be used for now")]
    private partial void LogBadPiece(string model, OriginUrl origin, int piece);
}
