using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Tests.Export.Endpoint;

public sealed class PieceRequestQueueTests
{
    private readonly PieceRequestQueue _queue = new();
    private readonly HashSet<int> _arrived = [];

    [Fact]
    public void SingleReader_ReadsAhead_ButNotBeyondItsRange()
    {
        _queue.Add(5, end: 8);

        Assert.Equal([5, 6, 7], GetOrder());
    }

    [Fact]
    public void LateReaders_ComeBeforeTheReadAheadOfEarlierOnes()
    {
        _queue.Add(0, end: 100);
        GetOrder();
        _queue.Add(200, end: 300);
        _queue.Add(100, end: 200);

        Assert.Equal([0, 200, 100, 1, 201, 101], GetOrder().Take(6));
    }

    [Fact]
    public void ServedReader_GoesToTheBack_WhileOneThatRetriesKeepsItsPlace()
    {
        foreach (var piece in new[] { 0, 100, 200 }) _queue.Add(piece, piece + 100);
        _queue.Remove(100, end: 200);
        _arrived.Add(0);
        _queue.Remove(0, end: 100);
        _queue.Add(1, end: 100);
        GetOrder();

        _queue.Add(100, end: 200);

        Assert.Equal([100, 200, 1], GetOrder().Take(3));
    }

    [Fact]
    public void PiecesOfADepartedReader_ComeLast_UntilTheyArrive()
    {
        _queue.Add(0, end: 2);
        GetOrder();
        _queue.Remove(0, end: 2);
        _queue.Add(10, end: 12);
        _arrived.Add(0);

        Assert.Equal([10, 11, 1], GetOrder());
    }

    private IReadOnlyList<int> GetOrder() => _queue.GetOrder(piece => !_arrived.Contains(piece));
}
