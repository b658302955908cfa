using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Node.Networking.Manifests;
using WeightSwarm.Tests.Node.Storage.Replicas;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Lifecycle.Recovery;

/// <summary>A founder who is alone in the network has withdrawn a commit, and has opted in to its deletion.</summary>
public sealed class WithdrawnCommitDeleterTests : IAsyncDisposable
{
    private readonly RecoveryRig _disks = new();
    private readonly ReplicaRig _node = new();
    private readonly RecoveryMetadataUpdateLoop _updates;
    private readonly OfferQueue _offers;
    private readonly WithdrawnCommitDeleter _deleter;
    private readonly CatalogueEntry _otherModel;
    private readonly CommitAttachment _commit;
    private readonly Hash256 _file;
    private readonly CoreRig _network;

    public WithdrawnCommitDeleterTests()
    {
        _commit = _disks.AddCommit(1);
        (_file, _otherModel) = (_disks.GetFile(_commit), _disks.Entry with { ModelId = Hash256.Compute([1]) });
        _disks.Write();
        _disks.Store.Entries.Attach(_disks.Entry.ModelId, [_commit.Withdraw()]);
        _network = Join(PeerHoldingsRig.CreateRig(_disks.Entry), isFounder: true);
        _node.Configure(SettingTable.DeleteWithdrawn, isOn: true);

        var (store, ledger, clock) = (_disks.Store, _disks.Ledger, _node.Get<Clock>());
        var membership = _node.Get<NetworkMembershipService>();
        _updates = new(
            new RecoveryMetadataWriter(store, ledger), _node.Get<ReplicaTable>(), ledger, store, Swarm, clock);
        _offers = new(membership, catalogue: null!, store, Swarm, clock, NullLogger<OfferQueue>.Instance);
        _deleter = new(
            new WithdrawnCommitFiles(store, ledger), _updates, ledger, store, _offers, membership,
            _node.Get<LiveSettings>(), Swarm, clock, NullLogger<WithdrawnCommitDeleter>.Instance);
        PeriodicLoopSteps.Prepare(_deleter);
    }

    private SwarmHandle Swarm => _node.Get<SwarmHandle>();

    private (bool InState, bool OnDisk) Kept => (File.Exists(_disks.InState(_file)), _disks.IsOnDisk(_file));

    public ValueTask DisposeAsync()
    {
        _deleter.Dispose();
        _offers.Dispose();
        _updates.Dispose();
        _disks.Dispose();
        return _node.DisposeAsync();
    }

    [Fact]
    public async Task Commit_IsDeleted_InTheSecondPassAfterTheOwnerOptsIn()
    {
        _node.Configure(SettingTable.DeleteWithdrawn, isOn: false);
        await RunAsync(passes: 1);
        _node.Configure(SettingTable.DeleteWithdrawn, isOn: true);

        await RunAsync(passes: 1);
        Assert.Equal((true, true), Kept);

        await RunAsync(passes: 1);
        Assert.Equal((false, false), Kept);
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 0)]
    public async Task Node_ThatIsNeitherCaughtUpNorALoneFounder_DeletesNothing(bool isFounder, int peers)
    {
        Join(PeerHoldingsRig.CreateRig(_disks.Entry, [.. Enumerable.Repeat(PeerCopy.Good, peers)]), isFounder);

        await RunAsync(passes: 2);

        Assert.Equal((true, true), Kept);
    }

    [Fact]
    public async Task Commit_OfAPinnedModel_IsKept()
    {
        _disks.Store.Pins.Set(_disks.Entry.ModelId, isPinned: true);

        await RunAsync(passes: 2);

        Assert.Equal((true, true), Kept);
    }

    [Fact]
    public async Task Commit_ThatOnlyACuratorHasWithdrawn_IsKept()
    {
        var network = Join(new CoreRig(), isFounder: true);
        Publish(network, TestRecords.Bob, RecordKind.Entry, _disks.Entry, RecordBodyCodec.MapEntry(_disks.Entry));
        Assert.Single(network.Core.View!.Find(_disks.Entry.ModelId)!.Entry.ListWithdrawnCommits());

        await RunAsync(passes: 2);

        Assert.Equal((true, true), Kept);
    }

    [Fact]
    public async Task Setting_ThatIsSwitchedOffDuringAPass_StopsIt()
    {
        await RunAsync(passes: 1);
        using var switchedOff = new ManualResetEventSlim();
        // The pass reads the setting, and then waits behind this query.
        var delay = Swarm.QueryAsync(_ => switchedOff.Wait(TimeSpan.FromMinutes(1)), CancellationToken.None);
        var pass = RunAsync(passes: 1);

        _node.Configure(SettingTable.DeleteWithdrawn, isOn: false);
        switchedOff.Set();
        await Task.WhenAll(delay, pass);

        Assert.Equal((true, true), Kept);
    }

    [Fact]
    public async Task File_ThatARunningAddNames_StaysInTheStateFolderForAPass()
    {
        await RunAsync(passes: 1);
        _disks.Store.Content.PutAttached(await File.ReadAllBytesAsync(_disks.InState(_commit.ManifestHash)));

        await RunAsync(passes: 1);
        Assert.True(Kept.InState);

        await RunAsync(passes: 1);
        Assert.False(Kept.InState);
    }

    [Theory]
    [InlineData("offered")]
    [InlineData("proposed")]
    [InlineData("catalogued")]
    public async Task File_ThatAnotherModelNeeds_StaysInTheStateFolder(string state)
    {
        var other = _otherModel;
        if (state == "offered") _disks.Store.Offers.Save([new PendingOffer(other, OfferedMs: 1)]);
        else if (state == "proposed")
            Publish(_network, TestRecords.Alice, RecordKind.Proposal, other, RecordBodyCodec.MapProposal(other, ""));
        else Publish(_network, TestRecords.Founder, RecordKind.Entry, other, RecordBodyCodec.MapEntry(other));

        await RunAsync(passes: 2);

        Assert.Equal((true, false), Kept);
    }

    [Fact]
    public async Task Disk_ThatIsNotWritable_IsLeftAlone()
    {
        _disks.Volumes.Change(device: 1, volume => volume with { NotWritableReason = "it is read-only" });

        await RunAsync(passes: 2);

        Assert.Equal((false, true), Kept);
    }

    private static void Publish(CoreRig network, SimKey author, RecordKind kind, CatalogueEntry about, IMessage body) =>
        network.Handle(new CoreInput.RecordPublishRequested(
            TestRecords.CreateSigned(author, kind, about.ModelId.ToArray(), body)));

    private CoreRig Join(CoreRig network, bool isFounder)
    {
        var charter = network.Core.Charter! with
        {
            Curators = [TestRecords.Curator(TestRecords.Bob, scope: "")],
            FounderNode = isFounder ? network.Core.Self : TestRecords.Bob.Id,
        };
        network.Handle(new CoreInput.RecordPublishRequested(TestRecords.CreateSigned(
            TestRecords.Founder, RecordKind.Charter, [], RecordBodyCodec.MapCharter(charter), seq: 2)));
        Assert.Equal(charter.FounderNode, network.Core.Charter!.FounderNode);
        _node.Core = network.Core;
        return network;
    }

    private async Task RunAsync(int passes)
    {
        for (var pass = 0; pass < passes; pass++)
            await PeriodicLoopSteps.RunPassAsync(_deleter, CancellationToken.None);
    }
}
