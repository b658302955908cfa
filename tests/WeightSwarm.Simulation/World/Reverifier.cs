using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Simulates the daemon re-verifying slices one at a time before it advertises them: suspect slices, slices in the
/// donation that a new database does not know, and slices it is told to fetch but finds on disk. Intact slices are
/// advertised; for damaged ones only the missing data is fetched.
/// </summary>
internal sealed class Reverifier(SimWorld world, SimNode node)
{
    private (Hash256 Model, int Slice)? _reading;
    private readonly SortedSet<(Hash256 Model, int Slice)> _wanted = [];

    /// <summary>Resets the queue when the node starts.</summary>
    public void Start()
    {
        _reading = null;
        _wanted.Clear();
        if (node.Disk.Suspect.Count > 0 || node.Disk.HasNewStore) ReadNext();
    }

    /// <summary>Queues a planned slice if it may already be on disk. Returns false otherwise.</summary>
    public bool TryEnqueue((Hash256 Model, int Slice) key)
    {
        if (!node.Disk.Suspect.Contains(key) && !node.Disk.Unknown.Contains(key)) return false;
        _wanted.Add(key);
        ReadNext();
        return true;
    }

    private void ReadNext()
    {
        if (_reading is not null || ChooseNext() is not { } key) return;
        _reading = key;
        var incarnation = node.Incarnation;
        world.In(world.GetEntry(key.Model).GetSliceBytes(key.Slice) * 1_000 / world.ReadBytesPerSecond, () =>
        {
            if (node.Incarnation != incarnation) return;
            _reading = null;
            Read(key);
            ReadNext();
        });
    }

    private (Hash256 Model, int Slice)? ChooseNext()
    {
        foreach (var key in node.Disk.Suspect) return key;
        foreach (var key in _wanted) return key;
        if (!node.Disk.HasNewStore || node.Disk.Unknown.Count == 0) return null;
        // A model's folder can be recognised only once its catalogue entry is known.
        foreach (var key in node.Disk.Unknown)
            if (node.Core.View?.Models.Any(m => m.Entry.ModelId == key.Model) == true)
                return key;
        var incarnation = node.Incarnation;
        world.In(world.Timings.PlanMs, () =>
        {
            if (node.Incarnation == incarnation) ReadNext();
        });
        return null;
    }

    private void Read((Hash256 Model, int Slice) key)
    {
        _wanted.Remove(key);
        var isIntact = node.Disk.Has(key.Model, key.Slice);
        world.Log.Trace(world.NowMs, node.Number, $"reads slice {key.Slice}: {(isIntact ? "intact" : "damaged")}");
        if (!isIntact)
        {
            node.Disk.MarkDamaged(key);
            node.Transfers.Repair(key.Model, key.Slice);
            return;
        }
        node.Disk.MarkVerified(key, node.Now.UnixMs);
        if (node.Disk.Intact[key] > 0)
            node.Handle(new CoreInput.SliceVerified(key.Model, key.Slice), EventKind.Verified);
        else
            node.Handle(
                new CoreInput.HeldSlicesReported(key.Model, SliceSet.Create([key.Slice]), InPlace: true),
                EventKind.Verified);
    }
}
