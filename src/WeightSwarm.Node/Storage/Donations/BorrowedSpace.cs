using System.Collections.Concurrent;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// The space that the buffers of running reads may take. On a full volume it comes out of the free-space reserve. They
/// give it back by themselves, so the node must not delete replicas to replace it. Thread-safe.
/// </summary>
internal sealed class BorrowedSpace
{
    private readonly ConcurrentDictionary<object, (ulong Volume, long Bytes)> _loans = [];

    /// <summary>Records the most bytes that a borrower uses on a <see cref="VolumeInfo.Device"/>.</summary>
    public void Set(object borrower, ulong volume, long bytes) => _loans[borrower] = (volume, bytes);

    public void Remove(object borrower) => _loans.TryRemove(borrower, out _);

    public long GetBytes(ulong volume) => _loans.Values.Where(loan => loan.Volume == volume).Sum(loan => loan.Bytes);
}
