using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>Numbers the world's registers in order of first use, so that per-node state fits in plain arrays.</summary>
internal sealed class Registers
{
    private readonly Dictionary<RecordKey, int> _numbers = [];
    private readonly List<RecordKey> _keys = [];

    public RecordKey this[int number] => _keys[number];

    public int GetNumber(RecordKey key)
    {
        if (_numbers.TryGetValue(key, out var number)) return number;
        _keys.Add(key);
        _numbers.Add(key, number = _keys.Count - 1);
        return number;
    }

    /// <summary>Returns a reference to a register's element, growing the array if necessary.</summary>
    public ref T GetSlot<T>(ref T[] array, RecordKey key)
    {
        var number = GetNumber(key);
        if (number >= array.Length) Array.Resize(ref array, Math.Max(number + 1, array.Length + array.Length / 4));
        return ref array[number];
    }
}
