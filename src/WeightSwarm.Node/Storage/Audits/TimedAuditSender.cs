using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Challenges another node to hash byte ranges of a model slice within a deadline. Hashes the same ranges locally, and
/// checks that the response matches and arrived in time.
/// </summary>
internal sealed partial class TimedAuditSender(
    ReplicaTable replica, AuditMessageExchange exchange, SwarmHandle swarm, WorkPauseGate gate,
    ILogger<TimedAuditSender> log)
    : AuditSenderLoop<CoreOutput.TimedAuditRequest>(swarm)
{
    private readonly EcdsaVerifier _verifier = new();
    private readonly SwarmHandle _swarm = swarm;

    /// <summary>1, because checking an answer makes this node read as much data as the peer does.</summary>
    protected override int MaxConcurrent => 1;

    protected override async Task<CoreInput> RunChallengeAsync(
        CoreOutput.TimedAuditRequest request, CancellationToken cancellation) =>
        new CoreInput.TimedAuditEnded(request.Copy, request.Nonce, await ChallengeAsync(request, cancellation));

    private async Task<TimedAuditOutcome> ChallengeAsync(
        CoreOutput.TimedAuditRequest request, CancellationToken cancellation)
    {
        var (copy, timeout) = (request.Copy, TimeSpan.FromMilliseconds(request.TimeoutMs));
        if (gate.IsPaused || replica.GetContent(copy.Model) is not { } content) return TimedAuditOutcome.Unknown;
        var challenge = new TimedAuditChallenge(request.Nonce, copy.Model, copy.Slice, request.Spans);
        var layout = SliceMerkleLeafMap.Create(content.Metainfo, content.Entry.PiecesPerSlice);
        var runs = HashChallengeRangeSelector.Select(layout, request.Nonce, copy.Model, copy.Slice, request.Spans);
        // Connect first, so that dialling is not included in the measured time.
        if (!await exchange.EnsureConnectedAsync(copy.Holder, timeout, cancellation)) return TimedAuditOutcome.Unknown;
        var (answer, elapsed) = await exchange.SendAsync(
            copy.Holder, request.Nonce, challenge.ToMessage(), timeout, cancellation);
        if (answer is null) return TimedAuditOutcome.Unknown;
        try
        {
            // Hash only after the answer, or two nodes on one machine would compete for the disk.
            var expected = answer.State == V1.AnswerState.Held
                ? AuditedRangeHasher.Compute(replica, challenge, layout, runs, cancellation) : default;
            var isLate = elapsed.TotalMilliseconds > TimedAuditAnswerCodec.GetTimeLimitMs(
                HashChallengeRangeSelector.CountBytes(layout, runs));
            if (_swarm.Network is not { } network)
                return TimedAuditOutcome.Unknown;
            var outcome = TimedAuditAnswerCodec.Check(
                answer, copy.Holder, network, _verifier, challenge, expected, isLate);
            if (outcome == TimedAuditOutcome.Different)
                LogDifferent(copy.Holder.ShortId, content.Entry.Model, copy.Slice);
            return outcome;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotReadable(content.Entry.Model, copy.Slice, e.Message);
            return TimedAuditOutcome.Unknown;
        }
    }

    [LoggerMessage(3040, LogLevel.Warning,
        "{Holder}'s hash of {Model} slice {Slice} differs from this node's; auditing that peer's copy")]
    private partial void LogDifferent(string holder, string model, int slice);

    [LoggerMessage(3041, LogLevel.Warning, "{Model}: cannot hash slice {Slice}: {Problem}")]
    private partial void LogNotReadable(string model, int slice, string problem);
}
