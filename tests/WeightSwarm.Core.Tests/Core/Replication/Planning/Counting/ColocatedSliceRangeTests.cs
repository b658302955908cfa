using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class ColocatedSliceRangeTests
{
    private static readonly ModelSlicesOnNode _whole = new(TestRecords.Bob.Id, SliceSet.All(4), SliceSet.Empty, false);
    private static readonly ModelView _model = new(TestRecords.EntryValue("org/model"), [_whole], []);

    private readonly SwarmView _view = new CoreRig().Core.View!;

    [Fact]
    public void Split_WholeCopies_GivesOneRange() =>
        Assert.Equal([new ColocatedSliceRange(0, 4)], ColocatedSliceRange.Split(_model, _view));

    [Fact]
    public void Split_AnyDifferenceThatAffectsACount_EndsTheRange()
    {
        var third = SliceSet.Create([2]);
        ColocatedSliceRange[] expected = [new(0, 2), new(2, 1), new(3, 1)];
        ModelSlicesOnNode[] holders =
        [
            _whole with { Verified = third }, _whole with { Releasing = third }, _whole with { Unavailable = third },
            _whole with { Verified = SliceSet.Empty, Trash = third },
        ];
        var failed = _view.FailedAudits.Add(new ReplicaKey(_whole.Node, _model.Entry.ModelId, 2), 1);
        var smaller = _model.Entry with { SliceLeaves = [256, 256, 255, 256] };
        var claim = new FetchClaim(TestRecords.Alice.Id, 2, 0, 0, 0);

        Assert.All(holders, h =>
            Assert.Equal(expected, ColocatedSliceRange.Split(_model with { Holders = [h] }, _view)));
        Assert.Equal(expected, ColocatedSliceRange.Split(_model, _view with { FailedAudits = failed }));
        Assert.Equal(expected, ColocatedSliceRange.Split(_model with { Entry = smaller }, _view));
        Assert.Contains(
            new ColocatedSliceRange(2, 1), ColocatedSliceRange.Split(_model with { Claims = [claim] }, _view));
    }
}
