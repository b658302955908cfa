namespace WeightSwarm.Benchmarks;

/// <summary>One benchmark of <c>tests/bench</c>.</summary>
/// <param name="Summary">One-line description for the list.</param>
/// <param name="Options">Help text: one line per option, with its default.</param>
/// <param name="Run">Runs the benchmark with the remaining arguments and returns the exit code.</param>
internal sealed record Bench(string Summary, string Options, Func<string[], int> Run);
