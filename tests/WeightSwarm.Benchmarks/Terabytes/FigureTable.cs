namespace WeightSwarm.Benchmarks.Terabytes;

/// <summary>One measurement. A value is null if the program has no equivalent, or did not finish in time.</summary>
internal sealed record Figure(string Name, string Unit, double? Ours, double? Libtorrent, string Target);

/// <summary>Collects the figures of a run. Each is also logged on arrival, so a failed run loses none.</summary>
internal sealed class FigureTable
{
    private readonly List<Figure> _figures = [];

    public IReadOnlyList<Figure> Figures => _figures;

    public void Add(string name, string unit, double? ours, double? libtorrent = null, string target = "")
    {
        _figures.Add(new Figure(name, unit, ours, libtorrent, target));
        Console.Error.WriteLine($"{name}: {Format(ours, unit)}"
            + (libtorrent is null ? "" : $"; libtorrent {Format(libtorrent, unit)}"));
    }

    /// <summary>Whether a figure from <see cref="Judge"/> has missed its limit.</summary>
    public bool HasMissed { get; private set; }

    /// <summary>Adds a figure with a verdict. One that could not be measured has missed its limit.</summary>
    public void Judge(string name, string unit, double? ours, double max)
    {
        var isMet = ours <= max;
        HasMissed |= !isMet;
        Add(name, unit, ours, target: $"at most {Format(max, unit)}: {(isMet ? "met" : "MISSED")}");
    }

    public void Print()
    {
        var width = _figures.Max(figure => figure.Name.Length);
        void PrintRow(string name, string ours, string theirs, string ratio, string target) =>
            Console.WriteLine($"{name.PadRight(width)} {ours,12} {theirs,12} {ratio,6}  {target}".TrimEnd());

        PrintRow("", "WeightSwarm", "libtorrent", "ratio", "target at the default sizes");
        foreach (var (name, unit, ours, theirs, target) in _figures)
            PrintRow(name, Format(ours, unit), Format(theirs, unit), theirs > 0 ? $"{ours / theirs:0.00}" : "", target);
    }

    private static string Format(double? value, string unit) => value switch
    {
        null => "-",
        _ => unit switch
        {
            "" => $"{value:0}",
            "s" or "%" => $"{value:0.00} {unit}",
            _ => $"{value:0.0} {unit}",
        },
    };
}
