using System.Runtime.InteropServices;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// An immutable array of one byte per torrent piece, such as its priority. It is run-length encoded, because
/// neighbouring pieces usually have the same value.
/// </summary>
internal sealed class RunLengthPieceMap
{
    private readonly EqualValueRange[] _runs;

    private RunLengthPieceMap(EqualValueRange[] runs) => _runs = runs;

    /// <summary>A run of torrent pieces that have the same value. <c>End</c> is exclusive.</summary>
    private readonly record struct EqualValueRange(int Start, int End, byte Value);

    public static RunLengthPieceMap Empty { get; } = new([]);

    public static RunLengthPieceMap Encode(ReadOnlySpan<bool> flags) => Encode(MemoryMarshal.AsBytes(flags));

    public static RunLengthPieceMap Encode(ReadOnlySpan<byte> values)
    {
        List<EqualValueRange> runs = [];
        for (var start = 0; start < values.Length; start = runs[^1].End)
        {
            var length = values[start..].IndexOfAnyExcept(values[start]);
            runs.Add(new EqualValueRange(start, length < 0 ? values.Length : start + length, values[start]));
        }
        return runs.Count == 0 ? Empty : new RunLengthPieceMap([.. runs]);
    }

    /// <summary>Returns the number of pieces whose value is not 0.</summary>
    public int CountSet() => _runs.Sum(run => run.Value == 0 ? 0 : run.End - run.Start);

    public byte[] ToBytes()
    {
        var values = new byte[_runs.Length == 0 ? 0 : _runs[^1].End];
        foreach (var run in _runs) values.AsSpan(run.Start..run.End).Fill(run.Value);
        return values;
    }

    public bool[] ToFlags() => Array.ConvertAll(ToBytes(), value => value != 0);

    /// <summary>Whether any piece is wanted (non-zero here) but not <paramref name="present"/>.</summary>
    public bool HasSetPieceMissingFrom(RunLengthPieceMap present) => present._runs.Any(absent =>
        absent.Value == 0 && _runs.Any(run => run.Value != 0 && run.Start < absent.End && absent.Start < run.End));

    /// <summary>Whether any piece is wanted (non-zero here) but not <paramref name="present"/>.</summary>
    public bool HasSetPieceMissingFrom(ReadOnlySpan<bool> present)
    {
        foreach (var run in _runs)
            if (run.Value != 0 && present[run.Start..run.End].Contains(false))
                return true;
        return false;
    }
}
