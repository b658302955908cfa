namespace WeightSwarm.Benchmarks.Lines;

/// <summary>The lowest acceptable ratio of one named transfer's speed to another's.</summary>
internal sealed record LineGoal(string Ours, string Baseline, double MinRatio);

/// <summary>An arrangement of holders on <see cref="LongLines"/>, and the transfers that are compared in it.</summary>
internal interface ILineLayout
{
    string Name { get; }

    /// <summary>The model's size as a multiple of <c>--bytes</c>.</summary>
    int SizeFactor { get; }

    IReadOnlyList<LineGoal> Goals { get; }

    /// <summary>Runs each transfer once, with its temporary files in <paramref name="folder"/>.</summary>
    IAsyncEnumerable<(string Name, LineFigures Figures)> RunAsync(LongLines lines, BenchFiles files, string folder);
}
