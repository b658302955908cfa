using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>Faults of a node that its core cannot know about yet.</summary>
internal sealed class NodeFaults
{
    private readonly SortedSet<(Hash256 Model, int Slice)> _undetected = [], _corrupt = [];

    /// <summary>
    /// Whether a backup was restored, so that registers may restart below previously accepted values.
    /// </summary>
    public bool HasOldRecords { get; set; }

    /// <summary>Slices that are corrupt or missing and that the node has not read since.</summary>
    public IReadOnlyCollection<(Hash256 Model, int Slice)> Undetected => _undetected;

    public void AddUndetected(Hash256 model, int slice) => _undetected.Add((model, slice));

    public bool IsUndetected(Hash256 model, int slice) => _undetected.Contains((model, slice));

    /// <summary>Marks a slice as having an undetected flipped bit. The rest of its data is still on disk.</summary>
    public void Corrupt(Hash256 model, int slice)
    {
        AddUndetected(model, slice);
        _corrupt.Add((model, slice));
    }

    public bool IsCorrupt(Hash256 model, int slice) => _corrupt.Contains((model, slice));

    public void MarkDetected(Hash256 model, int slice)
    {
        _undetected.Remove((model, slice));
        _corrupt.Remove((model, slice));
    }

    public bool MayForget(RecordKey key) => HasOldRecords && key.Kind != RecordKind.None;
}
