using System.Buffers;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Relays a range from an origin to the engine. On failure it backs off and resumes, and eventually gives up by sending
/// nothing more. Uses one buffer per request.
/// </summary>
internal sealed partial class RangeRelay(OriginClient client, Func<Pace> pace, Clock clock, ILogger log)
{
    // A request that makes no progress is held for this many stall timeouts; the engine's own timeout is longer.
    private const int HoldStalls = 3, BufferBytes = 64 << 10;

    private readonly RangeSource _source = new(client, clock);

    /// <summary>Writes a range of a file in order; false if the engine should retry later.</summary>
    public async Task<bool> RunAsync(
        OriginModel model, int file, ByteRange range, Func<ReadOnlyMemory<byte>, CancellationToken, Task> write,
        CancellationToken cancellation)
    {
        var witness = model.WitnessAt(file, range.First);
        try
        {
            var until = Deadline();
            while (witness.Offset <= range.Last)
            {
                if (!await MayAskAsync(model, until, cancellation)) return false;
                var from = witness.Offset;
                var rest = range with { First = from };
                var end = await AttemptAsync(model, file, rest, witness, write, cancellation);
                var trouble = AnswerRule.AfterPart(end, witness.Offset - from, witness.Offset > range.Last);
                if (trouble is not null && witness.Bad is null) Failed(model, trouble);
                if (witness.Offset > from) until = Deadline();
                if (witness.Bad is { } bad) return Wrong(model, bad);
            }
            var now = clock.Now.MonotonicMs;
            model.Health.Succeeded(now);
            model.Server.Health.Succeeded(now);
            return true;
        }
        finally
        {
            if (witness.Bad is null) model.Keep(file, witness);
            else witness.Dispose();
        }
    }

    private long Deadline() => clock.Now.MonotonicMs + HoldStalls * pace().OriginStallMs;

    /// <summary>Waits for the origin's backoff to end; false if that would take too long.</summary>
    private async Task<bool> MayAskAsync(OriginModel model, long until, CancellationToken cancellation)
    {
        while (true)
        {
            var now = clock.Now.MonotonicMs;
            if (model.Health.WaitMs(now) > 0 || now > until) return false;
            var wait = model.Server.Health.WaitMs(now);
            if (wait == 0) return true;
            if (now + wait > until) return false;
            await Task.Delay(TimeSpan.FromMilliseconds(wait), clock.Time, cancellation);
        }
    }

    private async Task<OriginTrouble?> AttemptAsync(
        OriginModel model, int file, ByteRange range, PieceWitness witness,
        Func<ReadOnlyMemory<byte>, CancellationToken, Task> write, CancellationToken cancellation)
    {
        await model.Server.Slots.WaitAsync(cancellation);
        try
        {
            var (answer, trouble) = await _source.OpenAsync(model.Files, file, range, pace(), cancellation);
            if (answer is null) return trouble;
            using (answer) return await CopyAsync(answer, witness, write, cancellation);
        }
        finally
        {
            model.Server.Slots.Release();
        }
    }

    private async Task<OriginTrouble?> CopyAsync(
        RangeAnswer answer, PieceWitness witness, Func<ReadOnlyMemory<byte>, CancellationToken, Task> write,
        CancellationToken cancellation)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var skip = answer.Skip;
            while (witness.Offset <= answer.Last && witness.Bad is null)
            {
                var most = (int)Math.Min(BufferBytes, skip > 0 ? skip : answer.Last + 1 - witness.Offset);
                var (read, trouble) = await answer.ReadAsync(buffer.AsMemory(0, most), pace(), clock, cancellation);
                if (trouble is not null) return trouble;
                if (skip > 0)
                {
                    skip -= read;
                    continue;
                }
                await write(buffer.AsMemory(0, read), cancellation);
                witness.See(buffer.AsSpan(0, read));
            }
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private void Failed(OriginModel model, OriginTrouble trouble)
    {
        var (health, now) = (trouble.IsServers ? model.Server.Health : model.Health, clock.Now.MonotonicMs);
        health.Failed(trouble, pace(), now, RandomNumberGenerator.GetInt32(1000));
        LogTrouble(model.Name, model.Origin, trouble.Detail, health.WaitMs(now));
    }

    /// <summary>Suspends an origin that sent a bad piece. The engine rejects the piece itself.</summary>
    private bool Wrong(OriginModel model, int piece)
    {
        var trouble = new OriginTrouble(OriginFault.WrongBytes, $"piece {piece} has a wrong hash");
        model.Health.Failed(trouble, pace(), clock.Now.MonotonicMs, 0);
        LogWrong(model.Name, model.Origin, piece);
        return false;
    }

    [LoggerMessage(2060, LogLevel.Information, "{Model}: origin {Origin}: {Detail}; retrying in {WaitMs} ms")]
    private partial void LogTrouble(string model, Origin origin, string detail, long waitMs);

    [LoggerMessage(2061, LogLevel.Warning,
        "{Model}: origin {Origin} sent corrupt data for piece {Piece} and will not be used for now")]
    private partial void LogWrong(string model, Origin origin, int piece);
}
