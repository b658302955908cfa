using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Networking.Manifests;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

public sealed class CopyProofsTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();
    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedChallenger _holders = new();

    public CopyProofsTests() => _rig.AddPeer();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [InlineData(null)]
    public async Task OnlyHolder_Counts_OnceItHasProvedEveryPiece(bool? fullProof)
    {
        _holders.ProveEveryPiece = () => fullProof;

        Assert.Equal(fullProof == true, await IsProvedAsync(_rig.Content.Entry));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task FullProof_ThatOutlastsItsSample_NeedsAnother(bool stillAnswers)
    {
        _holders.ProveEveryPiece = () =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(TimingProfile.Drill.ProofValidityMs + 1));
            _holders.ProveSample = () => stillAnswers;
            return true;
        };

        Assert.Equal(stillAnswers, await IsProvedAsync(_rig.Content.Entry));
    }

    [Fact]
    public async Task FailedSample_OfOneOfTwoHolders_MakesTheOtherProveEveryPiece()
    {
        _rig.Core = PeerHoldingsRig.CreateCore(_rig.Content.Entry, PeerCopy.Good, PeerCopy.Good);
        var (samples, fullProofs) = (0, 0);
        _holders.ProveSample = () => ++samples == 1;
        _holders.ProveEveryPiece = () => ++fullProofs > 0;

        Assert.True(await IsProvedAsync(_rig.Content.Entry));
        Assert.Equal(1, fullProofs);
    }

    [Fact]
    public async Task Holder_WithOtherSliceBoundaries_ProvesNothing() =>
        Assert.False(await IsProvedAsync(_rig.Content.Entry with { PiecesPerSlice = 8 }));

    private async Task<bool> IsProvedAsync(CatalogueEntry entry)
    {
        var proofs = new CopyProofs(_holders, _rig.Get<SwarmHandle>(), _rig.Queue, new Clock(_time));
        return (await proofs.ProveAsync(entry, SliceSet.Create([0]), CancellationToken.None)).Contains(0);
    }

    private sealed class ScriptedChallenger : ICopyChallenger
    {
        public Func<bool> ProveSample { get; set; } = () => true;

        public Func<bool?> ProveEveryPiece { get; set; } = () => true;

        public Task<bool> ProvesSampleAsync(ReplicaKey copy, CancellationToken stopping) =>
            Task.FromResult(ProveSample());

        public Task<bool?> ProvesEveryPieceAsync(ReplicaKey copy, TimeSpan wait, CancellationToken stopping) =>
            Task.FromResult(ProveEveryPiece());
    }
}
