namespace WeightSwarm.Core.Content.Formats;

/// <summary>One tensor entry of a safetensors header, while it is being parsed.</summary>
internal struct TensorInHeader
{
    private int _offsets;

    public TensorInHeader()
    {
    }

    /// <summary>The abbreviated name, for error messages.</summary>
    public string Name { get; init; } = "";
    public string FullName { get; init; } = "";
    /// <summary>Hash of the full name.</summary>
    public ulong Hash { get; init; }
    /// <summary>File offset of the name.</summary>
    public long At { get; init; }
    public string Dtype { get; set; } = "";
    /// <summary>One bit per field seen.</summary>
    public int Seen { get; set; }
    /// <summary>Product of the dimensions.</summary>
    public long Elements { get; private set; } = 1;
    /// <summary>Start offset in the data section.</summary>
    public long Begin { get; private set; }
    /// <summary>Exclusive end offset in the data section.</summary>
    public long End { get; private set; }

    /// <summary>Returns false if the element count would overflow 63 bits.</summary>
    public bool TakeDimension(long length)
    {
        var product = (UInt128)(ulong)Elements * (ulong)length;
        if (product > long.MaxValue) return false;
        Elements = (long)product;
        return true;
    }

    /// <summary>Returns false for a third offset.</summary>
    public bool TakeOffset(long offset)
    {
        if (_offsets == 0) Begin = offset;
        else End = offset;
        return ++_offsets <= 2;
    }

    /// <summary>Returns an error if the entry is incomplete or inconsistent, otherwise null.</summary>
    public readonly string? Fault()
    {
        if (Dtype.Length == 0 || _offsets != 2 || System.Numerics.BitOperations.PopCount((uint)Seen) != 3)
            return $"'{Name}' is missing its dtype, its shape or one of its two data_offsets";
        if (End < Begin) return $"'{Name}' ends at data offset {End}, before its start at {Begin}";
        var bits = SafetensorsDtype.Bits(Dtype);
        var wanted = (UInt128)(ulong)Elements * (uint)bits;
        return bits == 0 || wanted == (UInt128)(ulong)(End - Begin) * 8
            ? null
            : $"'{Name}' has {Elements} elements of {Dtype}, which does not match its {End - Begin} bytes";
    }
}

/// <summary>The byte ranges of a file's tensors. Uses 32 bytes of memory per tensor.</summary>
internal sealed class TensorLayout
{
    private readonly List<Place> _places = [];

    private readonly record struct Place(long Begin, long End, ulong Name, long At);

    /// <summary>Exclusive end of the last tensor in the data section.</summary>
    public long End { get; private set; }

    public void Add(in TensorInHeader tensor)
    {
        _places.Add(new Place(tensor.Begin, tensor.End, tensor.Hash, tensor.At));
        End = Math.Max(End, tensor.End);
    }

    /// <summary>Checks that names are unique and the data is covered exactly once. Returns an error or null.</summary>
    public string? Fault(out long at)
    {
        at = 0;
        _places.Sort((a, b) => a.Name != b.Name ? a.Name.CompareTo(b.Name) : a.At.CompareTo(b.At));
        for (var i = 1; i < _places.Count; i++)
        {
            if (_places[i].Name != _places[i - 1].Name) continue;
            at = _places[i].At;
            return $"the tensor named here has the same name as the one at {_places[i - 1].At}";
        }
        _places.Sort((a, b) => a.Begin != b.Begin ? a.Begin.CompareTo(b.Begin)
            : a.End != b.End ? a.End.CompareTo(b.End) : a.At.CompareTo(b.At));
        long covered = 0;
        foreach (var place in _places)
        {
            at = place.At;
            if (place.Begin > covered)
                return $"no tensor covers data bytes {covered} to {place.Begin}; the one named here follows the gap";
            if (place.Begin < covered)
                return $"the tensor named here starts at data offset {place.Begin}, inside one that ends at {covered}";
            covered = place.End;
        }
        return null;
    }
}
