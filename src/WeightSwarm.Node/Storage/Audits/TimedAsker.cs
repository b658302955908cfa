using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Asks other holders for timed hashes, and reads the same spans here: is the other hash the same, and did it come in
/// time?
/// </summary>
internal sealed partial class TimedAsker(
    CustodyTable custody, ChallengeExchange exchange, SwarmInbox inbox, WorkGate gate, HostFailure failure,
    ILogger<TimedAsker> log)
    : Asker<CoreOutput.AskTimed>(inbox, failure)
{
    private readonly EcdsaVerifier _verifier = new();
    private readonly SwarmInbox _inbox = inbox;

    /// <summary>Each costs this disk as much reading as the other's.</summary>
    protected override int MaxAtOnce => 1;

    /// <inheritdoc/>
    protected override async Task<CoreInput> JudgeAsync(CoreOutput.AskTimed ask, CancellationToken cancellation) =>
        new CoreInput.TimedEnded(ask.Copy, ask.Nonce, await ChallengeAsync(ask, cancellation));

    private async Task<TimedOutcome> ChallengeAsync(CoreOutput.AskTimed ask, CancellationToken cancellation)
    {
        var (copy, within) = (ask.Copy, TimeSpan.FromMilliseconds(ask.WithinMs));
        if (gate.IsPaused || custody.ContentOf(copy.Model) is not { } content) return TimedOutcome.Unknown;
        var challenge = new TimedChallenge(ask.Nonce, copy.Model, copy.Slice, ask.Spans);
        var layout = SliceLeaves.Of(content.Metainfo, content.Entry.PiecesPerSlice);
        var runs = SpanDraw.Of(layout, ask.Nonce, copy.Model, copy.Slice, ask.Spans);
        // The time is for the hash alone, not for the way to the holder.
        if (!await exchange.ReachAsync(copy.Holder, within, cancellation)) return TimedOutcome.Unknown;
        var (answer, took) = await exchange.AskAsync(
            copy.Holder, ask.Nonce, challenge.ToMessage(), within, cancellation);
        if (answer is null) return TimedOutcome.Unknown;
        try
        {
            // Only now: on one machine the two would wait for each other's disk.
            var expected = SpanHash.Of(custody, challenge, layout, runs, cancellation);
            var isLate = took.TotalMilliseconds > TimedAnswer.InTimeMs(SpanDraw.BytesOf(layout, runs));
            if (await _inbox.AskAsync(core => core?.Network, cancellation) is not { } network)
                return TimedOutcome.Unknown;
            var outcome = TimedAnswer.Judge(
                answer, copy.Holder, network, _verifier, challenge, expected, isLate);
            if (outcome == TimedOutcome.Different) LogDifferent(copy.Holder.Brief, content.Entry.Model, copy.Slice);
            return outcome;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotReadable(content.Entry.Model, copy.Slice, e.Message);
            return TimedOutcome.Unknown;
        }
    }

    [LoggerMessage(3040, LogLevel.Warning,
        "{Holder} has another hash of {Model}: slice {Slice} than this node; it is asked for leaves")]
    private partial void LogDifferent(string holder, string model, int slice);

    [LoggerMessage(3041, LogLevel.Warning, "{Model}: slice {Slice} cannot be hashed: {Problem}")]
    private partial void LogNotReadable(string model, int slice, string problem);
}
