using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class ChallengeWindowTests
{
    private const long TimeoutMs = 60_000;

    [Theory]
    [InlineData(0, 0, 1)]
    [InlineData(20, 0, 8)]
    [InlineData(20, 1, 4)]
    [InlineData(20, 9, 1)]
    public void Window_GrowsToEight_AndHalvesWithEachSlowAnswer(int prompt, int slow, int size)
    {
        var window = new ChallengeWindow();
        foreach (var answerMs in Enumerable.Repeat(0L, prompt).Concat(Enumerable.Repeat(TimeoutMs / 2, slow)))
        {
            window.OnSent(new Nonce(1), nowMs: 0, TimeoutMs);
            window.OnEnded(new Nonce(1), answerMs);
        }

        for (var i = 1; i < size; i++) window.OnSent(new Nonce((uint)i), TimeoutMs, TimeoutMs);
        Assert.False(window.IsFull);
        window.OnSent(new Nonce(0), TimeoutMs, TimeoutMs);
        Assert.True(window.IsFull);
    }
}
