using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Reading;

namespace WeightSwarm.Tests.Node.Reading;

public sealed class PieceDownloadWindowTests
{
    [Fact]
    public void TerabyteModel_DeliversEachPieceOnce_WithinTheCapacity()
    {
        const int Pieces = 65_536, Capacity = 32;
        var window = new PieceDownloadWindow(Enumerable.Range(0, Pieces), piecesPerSlice: 64);
        List<int> delivered = [];
        while (delivered.Count < Pieces)
        {
            window.Fill(Capacity, run: 1, SliceSet.Empty);
            var active = window.Active.ToList();
            Assert.InRange(active.Count, 1, Capacity);
            active.ForEach(window.Complete);
            delivered.AddRange(active);
        }
        Assert.Equal(Enumerable.Range(0, Pieces), delivered.Order());
    }

    [Fact]
    public void SlicesWithTheSameSources_AreTakenOneAfterAnother()
    {
        var window = new PieceDownloadWindow(Enumerable.Range(0, 12), piecesPerSlice: 3);
        window.Fill(capacity: 4, run: 1, SliceSet.Empty);
        Assert.Equal([0, 1, 2, 3], window.Active);

        window.SourceGroups = [7, 7, 5, 5];
        window.Fill(capacity: 8, run: 1, SliceSet.Empty);
        Assert.Equal([0, 1, 2, 3, 6, 7, 8, 9], window.Active);
    }

    [Fact]
    public void SlowSlice_OccupiesOnlyItsShareOfTheWindow()
    {
        var window = new PieceDownloadWindow(Enumerable.Range(0, 200), piecesPerSlice: 100) { SourceGroups = [1, 2] };
        for (var round = 0; round < 10; round++)
        {
            window.Fill(capacity: 8, run: 2, SliceSet.Empty);
            Assert.Equal([0, 1, 2, 3], window.Active.Where(piece => piece < 100));
            Assert.Equal(8, window.Active.Count());
            window.Active.Where(piece => piece >= 100).ToList().ForEach(window.Complete);
        }
    }

    [Fact]
    public void SliceWithoutASource_IsDeferredToTheEnd()
    {
        var window = new PieceDownloadWindow(Enumerable.Range(0, 8), piecesPerSlice: 4) { SourceGroups = [1, 2] };
        window.Fill(capacity: 4, run: 1, SliceSet.Empty);
        Assert.Equal([0, 1, 4, 5], window.Active);

        window.Fill(capacity: 4, run: 1, SliceSet.Create([0]));
        Assert.Equal([4, 5, 6, 7], window.Active);

        window.Active.ToList().ForEach(window.Complete);
        window.Fill(capacity: 4, run: 1, SliceSet.Create([0]));
        Assert.Equal([0, 1, 2, 3], window.Active);
    }
}
