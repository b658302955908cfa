using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Limits the unanswered challenges that releases send to one holder. A holder answers in order, also after a challenge
/// has timed out, so too many at once would make every later answer late. The window starts at one, grows by one with
/// each prompt answer, and halves with each slow or missing one. Times are monotonic.
/// </summary>
internal sealed class ChallengeWindow
{
    private const int MaxSize = 8;

    // The window can double before a slow answer shrinks it, which must still leave the answers well within a timeout.
    private const int PromptShareOfTimeout = 4;

    private readonly List<OpenChallenge> _open = [];
    private int _size = 1;
    private bool _wasSlow;

    private sealed record OpenChallenge(Nonce Nonce, long SlowAtMs, long DueMs);

    public bool IsFull => _open.Count >= _size;

    /// <summary>Whether the last answer, or one that is still open, has taken over a quarter of its timeout.</summary>
    public bool IsSlow(long nowMs) => _wasSlow || _open.Exists(challenge => nowMs > challenge.SlowAtMs);

    public void OnSent(Nonce nonce, long nowMs, long timeoutMs) =>
        _open.Add(new OpenChallenge(nonce, nowMs + timeoutMs / PromptShareOfTimeout, nowMs + timeoutMs));

    /// <summary>Records an answer or a timeout. Ignores a challenge that is not open.</summary>
    public void OnEnded(Nonce nonce, long nowMs)
    {
        if (_open.Find(open => open.Nonce == nonce) is not { } challenge) return;
        _open.Remove(challenge);
        _wasSlow = nowMs > challenge.SlowAtMs;
        _size = Math.Clamp(_wasSlow ? _size / 2 : _size + 1, 1, MaxSize);
    }

    /// <summary>Ends the challenges that have timed out.</summary>
    public void Expire(long nowMs)
    {
        foreach (var challenge in _open.FindAll(open => open.DueMs <= nowMs)) OnEnded(challenge.Nonce, nowMs);
    }
}
