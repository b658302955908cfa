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
/// Sends timed challenges to other holders, hashes the same spans locally, and checks whether the answer matches and
/// arrived in time.
/// </summary>
internal sealed partial class TimedAsker(
    CustodyTable custody, ChallengeExchange exchange, SwarmInbox inbox, WorkGate gate, HostFailure failure,
    ILogger<TimedAsker> log)
    : Asker<CoreOutput.AskTimed>(inbox, failure)
{
    private readonly EcdsaVerifier _verifier = new();
    private readonly SwarmInbox _inbox = inbox;

    /// <summary>One at a time, because each challenge reads as much locally as on the peer.</summary>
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
        // Connect first, so that dialling is not included in the measured time.
        if (!await exchange.ReachAsync(copy.Holder, within, cancellation)) return TimedOutcome.Unknown;
        var (answer, took) = await exchange.AskAsync(
            copy.Holder, ask.Nonce, challenge.ToMessage(), within, cancellation);
        if (answer is null) return TimedOutcome.Unknown;
        try
        {
            // Hash only after the answer, or two nodes on one machine would compete for the disk.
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
        "{Holder}'s hash of {Model} slice {Slice} differs from this node's; auditing it")]
    private partial void LogDifferent(string holder, string model, int slice);

    [LoggerMessage(3041, LogLevel.Warning, "{Model}: cannot hash slice {Slice}: {Problem}")]
    private partial void LogNotReadable(string model, int slice, string problem);
}
