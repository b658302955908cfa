using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Tests.Node.Storage.Replicas;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Audits;

public sealed class SliceProverTests : IAsyncLifetime
{
    private readonly ReplicaRig _rig = new();

    private SliceProver Prover => _rig.Get<SliceProver>();

    private PossessionChallenge Challenge => new(new Nonce(1), _rig.Key.Model, Slice: 0, Leaves: 1);

    public async ValueTask InitializeAsync() => await _rig.HoldAsync(0);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Challenges_DuringAPause_ReadNothing()
    {
        Assert.NotNull(Prover.Prove(Challenge));
        Assert.Equal(V1.AnswerState.Held, await ProveProgressAsync(slice: 0));

        _rig.Get<ManualPauseCondition>().Set(new NodePauseRequest(UntilMs: null));
        _rig.Get<WorkPauseGate>().Refresh();

        Assert.Null(Prover.Prove(Challenge));
        Assert.Equal(V1.AnswerState.Busy, await ProveProgressAsync(slice: 0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Audit_ThatFindsDamage_WithdrawsTheSlice(bool isTruncated)
    {
        Corrupt(isTruncated);

        Prover.Prove(Challenge);

        await _rig.WaitUntilAsync(() => !_rig.GetSliceState(0).Held, "the slice to be withdrawn");
        Assert.Contains("core: lost 0", await _rig.GetStepsAsync());
    }

    [Fact]
    public async Task Progress_OfAMissingOrCorruptPiece_IsNotClaimed()
    {
        Corrupt();

        Assert.Equal(V1.AnswerState.Busy, await ProveProgressAsync(slice: 0));
        Assert.Equal(V1.AnswerState.NotHeld, await ProveProgressAsync(slice: 1));
    }

    private void Corrupt(bool isTruncated = false)
    {
        using var file = SharedFile.OpenWrite(_rig.GetFilePath("a"));
        if (isTruncated) file.SetLength(0);
        else file.Write(new byte[4 * ScrubbedModel.Piece]);
    }

    private async Task<V1.AnswerState> ProveProgressAsync(int slice)
    {
        var parts = SliceProgressMap.FromPieces([true, true, true, true]);
        var challenge = new DownloadProofChallenge(new Nonce(1), _rig.Key.Model, slice, parts);
        return (await Prover.ProveAsync(challenge, CancellationToken.None)).State;
    }
}
