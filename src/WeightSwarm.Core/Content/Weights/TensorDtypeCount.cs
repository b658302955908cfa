namespace WeightSwarm.Core.Content.Weights;

/// <summary>
/// The number of parameters and bytes on disk (0 if unknown) in one tensor data type. The dtype is the format's own
/// name, such as BF16, F8_E4M3 or Q4_K: 1 to 16 of A-Z, a-z, 0-9 and underscore.
/// </summary>
public sealed record TensorDtypeCount(string Dtype, long Parameters, long Bytes);

/// <summary>Immutable totals over a file's tensors, with the dtypes ordered by descending parameter count.</summary>
public sealed record TensorTotals(long Tensors, ImmutableArray<TensorDtypeCount> Dtypes)
{
    /// <summary>Empty totals.</summary>
    public static TensorTotals None { get; } = new(0, []);

    /// <summary>Total number of elements, capped at 2^60.</summary>
    public long Parameters => Dtypes.Aggregate(0L, (sum, d) => TensorTotalsBuilder.AddSaturating(sum, d.Parameters));
    /// <summary>Total bytes of the tensors whose size is known, capped at 2^60.</summary>
    public long Bytes => Dtypes.Aggregate(0L, (sum, d) => TensorTotalsBuilder.AddSaturating(sum, d.Bytes));

    /// <summary>Adds up the totals of several files.</summary>
    public static TensorTotals Sum(IEnumerable<TensorTotals> parts)
    {
        var tally = new TensorTotalsBuilder();
        foreach (var part in parts) tally.Add(part);
        return tally.ToTotals();
    }
}

/// <summary>Accumulates tensor totals. Sums saturate at 2^60.</summary>
public sealed class TensorTotalsBuilder
{
    internal const long MaxTotal = 1L << 60;

    private readonly SortedDictionary<string, (long Parameters, long Bytes)> _dtypes = new(StringComparer.Ordinal);
    private long _tensors;

    /// <summary>Counts one tensor.</summary>
    public void Add(string dtype, long parameters, long bytes)
    {
        _tensors++;
        Accumulate(dtype, parameters, bytes);
    }

    internal void Add(TensorTotals totals)
    {
        _tensors = AddSaturating(_tensors, totals.Tensors);
        foreach (var d in totals.Dtypes) Accumulate(d.Dtype, d.Parameters, d.Bytes);
    }

    /// <summary>Returns the totals, with the data type of the most parameters first.</summary>
    public TensorTotals ToTotals() => new(_tensors,
    [
        .. _dtypes.OrderByDescending(d => d.Value.Parameters)
            .Select(d => new TensorDtypeCount(d.Key, d.Value.Parameters, d.Value.Bytes)),
    ]);

    private void Accumulate(string dtype, long parameters, long bytes)
    {
        var old = _dtypes.GetValueOrDefault(dtype);
        _dtypes[dtype] = (AddSaturating(old.Parameters, parameters), AddSaturating(old.Bytes, bytes));
    }

    internal static long AddSaturating(long a, long b) =>
        Math.Min(Math.Min(a, MaxTotal) + Math.Min(b, MaxTotal), MaxTotal);
}
