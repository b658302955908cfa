using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Reading;

namespace WeightSwarm.Tests.Node.Reading;

public sealed class PieceScheduleTests
{
    private const int Pieces = 400;

    private readonly PieceSchedule _schedule = new(Pieces, pieceLength: 4 << 20);

    [Fact]
    public void SmallFile_IsTheOnlyPieceDownloaded()
    {
        AddRead(7, 1);

        Assert.Equal([7], ListByPriority(capacity: 128));
    }

    [Fact]
    public void Reads_TakeTurns_StartingWithTheLongestWait()
    {
        var first = AddRead(0, 100);
        AddRead(100, 100);
        AddRead(200, 100);
        Assert.Equal([0, 100], ListByPriority(capacity: 128).Take(2));

        _schedule.AddArrived(0);
        _schedule.Complete(first, 0);

        var priorities = _schedule.Plan(128, SliceSet.Empty).Priorities;
        Assert.True(priorities[100] > priorities[200] && priorities[200] >= priorities[1]);
        Assert.True(priorities[1] > priorities[201]);
    }

    [Fact]
    public void DeliveredPiece_ServesALaterRead_UntilItsSpaceIsNeeded()
    {
        Download(AddRead(0, 4), capacity: 8);
        var resumed = AddRead(2, 2);
        Assert.Empty(ListByPriority(capacity: 8));
        Assert.False(_schedule.NeedsRestart);
        _schedule.Remove(resumed);

        Download(AddRead(10, 20), capacity: 8);
        AddRead(2, 2);

        Assert.Equal([2, 3], ListByPriority(capacity: 8));
        Assert.True(_schedule.NeedsRestart);
        Assert.False(_schedule.Restart()[2]);
    }

    [Fact]
    public void PiecesThatASlowerReadWillReachSoonest_AreKept()
    {
        AddRead(0, 100);

        Download(AddRead(0, 100), capacity: 16);

        Assert.Subset(_schedule.Buffered.ToHashSet(), Enumerable.Range(0, 10).ToHashSet());
    }

    [Fact]
    public void PieceThatAReadExpectsFromADisk_IsNotDownloaded()
    {
        _schedule.Add(new PieceDownloadWindow([1, 2, 3], piecesPerSlice: null) { IsWanted = piece => piece != 2 });

        Assert.Equal([1, 3], ListByPriority(capacity: 128));
    }

    /// <summary>The engine here, like the real one, downloads a piece only once between restarts.</summary>
    [Fact]
    public void RandomReads_AllFinish_WithinTheCapacity()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var (random, schedule) = (new Random(seed), new PieceSchedule(Pieces, pieceLength: 4 << 20));
            var (verified, readsLeft, capacity) = (new bool[Pieces], 12, random.Next(1, 64));
            for (var step = 0; readsLeft > 0 || schedule.Windows.Count > 0; step++)
            {
                Assert.True(step < 20_000, $"seed {seed}: the reads do not finish");
                if (readsLeft > 0 && random.Next(10) == 0)
                {
                    readsLeft--;
                    var pieces = Enumerable.Range(random.Next(100), random.Next(1, 60));
                    schedule.Add(new PieceDownloadWindow(pieces, random.Next(4) == 0 ? 16 : null));
                }
                if (random.Next(50) == 0) capacity = random.Next(1, 64);

                var priorities = schedule.Plan(capacity, SliceSet.Empty).Priorities;
                var requested = Enumerable.Range(0, Pieces).Where(piece => priorities[piece] > 0).ToList();
                Assert.True(schedule.Buffered.Count + requested.Count <= capacity, $"seed {seed}: over the capacity");
                if (schedule.NeedsRestart) verified = schedule.Restart();
                foreach (var piece in requested.Where(_ => random.Next(2) == 0)) verified[piece] = true;
                schedule.ListArrived(verified).ForEach(schedule.AddArrived);
                foreach (var window in schedule.Windows.ToList().Where(_ => random.Next(2) == 0))
                    DeliverOne(schedule, window);
            }
        }
    }

    private static void DeliverOne(PieceSchedule schedule, PieceDownloadWindow window)
    {
        var acceptable = window.Needed.Take(window.IsInOrder ? 1 : Pieces);
        foreach (var piece in acceptable.Where(schedule.Buffered.Contains).Take(1).ToList())
            schedule.Complete(window, piece);
        if (!window.Needed.Any()) schedule.Remove(window);
    }

    private PieceDownloadWindow AddRead(int first, int count)
    {
        var window = new PieceDownloadWindow(Enumerable.Range(first, count), piecesPerSlice: null);
        _schedule.Add(window);
        return window;
    }

    private void Download(PieceDownloadWindow window, int capacity)
    {
        while (window.Needed.Any())
        {
            ListByPriority(capacity).ForEach(_schedule.AddArrived);
            DeliverOne(_schedule, window);
        }
    }

    private List<int> ListByPriority(int capacity) =>
    [
        .. _schedule.Plan(capacity, SliceSet.Empty).Priorities.Index().Where(piece => piece.Item > 0)
            .OrderByDescending(piece => piece.Item).Select(piece => piece.Index),
    ];
}
