using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>Faults of a node that its core cannot know about yet.</summary>
internal sealed class NodeFaults
{
    private readonly SortedSet<(Hash256 Model, int Slice)> _hidden = [], _rotten = [];

    /// <summary>
    /// Whether a backup was restored, so that registers may restart below previously accepted values.
    /// </summary>
    public bool HasOldRecords { get; set; }

    /// <summary>Slices that are corrupt or missing and that the node has not read since.</summary>
    public IReadOnlyCollection<(Hash256 Model, int Slice)> Hidden => _hidden;

    public void Hide(Hash256 model, int slice) => _hidden.Add((model, slice));

    public bool IsHidden(Hash256 model, int slice) => _hidden.Contains((model, slice));

    /// <summary>Marks a slice as having an undetected flipped bit. The rest of its data is still on disk.</summary>
    public void Rot(Hash256 model, int slice)
    {
        Hide(model, slice);
        _rotten.Add((model, slice));
    }

    public bool IsRotten(Hash256 model, int slice) => _rotten.Contains((model, slice));

    public void Found(Hash256 model, int slice)
    {
        _hidden.Remove((model, slice));
        _rotten.Remove((model, slice));
    }

    public bool MayForget(RecordKey key) => HasOldRecords && key.Kind != RecordKind.None;
}
