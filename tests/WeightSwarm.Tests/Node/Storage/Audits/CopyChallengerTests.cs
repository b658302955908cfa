using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Storage.Audits;

public sealed class CopyChallengerTests : IAsyncLifetime
{
    private readonly ChallengedHolder _holder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly CopyChallenger _challenger;

    public CopyChallengerTests() => _challenger = new(
        _holder.Challenger, _holder.Node.Get<MerkleLeafMapCache>(), _holder.Node.Get<SwarmHandle>(), new Clock(_time),
        NullLogger<CopyChallenger>.Instance);

    public async ValueTask InitializeAsync() => await _holder.StartAsync();

    public ValueTask DisposeAsync() => _holder.DisposeAsync();

    [Theory]
    [InlineData(false, 0, true)]
    [InlineData(true, 0, false)]
    [InlineData(false, 1, false)]
    public async Task Sample_Counts_OnlyIfValidAndNotBeingReleased(bool isCorrupt, long ticketMs, bool counts)
    {
        (_holder.IsCorrupt, _holder.TicketMs) = (_ => isCorrupt, ticketMs);

        Assert.Equal(counts, await _challenger.ProvesSampleAsync(_holder.Copy, CancellationToken.None));
    }

    [Fact]
    public async Task FullProof_WithOneCorruptAnswer_Fails()
    {
        _holder.IsCorrupt = answer => answer == 4;

        Assert.False(await ProveAsync(_holder.Copy));
    }

    [Fact]
    public async Task FullProof_WithThreeUnansweredChallenges_Fails()
    {
        var attempts = 0;
        _holder.Connect = () => Task.FromResult(++attempts > 3);

        Assert.False(await ProveAsync(_holder.Copy));
    }

    [Fact]
    public async Task FullProof_OfAModelWithoutAManifest_Fails() =>
        Assert.False(await ProveAsync(_holder.Copy with { Model = default }));

    [Fact]
    public async Task FullProof_ThatIsStillRunning_HasNoResult()
    {
        var connected = new TaskCompletionSource<bool>();
        _holder.Connect = () => connected.Task;

        Assert.Null(await _challenger.ProvesEveryPieceAsync(_holder.Copy, TimeSpan.Zero, CancellationToken.None));

        connected.SetResult(true);
        Assert.True(await ProveAsync(_holder.Copy));
    }

    [Fact]
    public async Task FullProof_IsRemembered_UntilItExpires()
    {
        Assert.True(await ProveAsync(_holder.Copy));
        _holder.IsCorrupt = _ => true;
        Assert.True(await ProveAsync(_holder.Copy));

        _time.Advance(TimeSpan.FromDays(2));

        Assert.False(await ProveAsync(_holder.Copy));
    }

    private Task<bool?> ProveAsync(ReplicaKey copy) =>
        _challenger.ProvesEveryPieceAsync(copy, TimeSpan.FromMinutes(1), CancellationToken.None);
}
