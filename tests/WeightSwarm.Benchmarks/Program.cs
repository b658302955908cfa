using System.Globalization;
using WeightSwarm.Benchmarks;
using WeightSwarm.Benchmarks.Speed;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
if (args is [] or ["list" or "--help" or "-h"])
{
    Console.WriteLine("usage: tests/bench NAME [--option value ...]; tests/bench NAME --help lists its options");
    foreach (var (name, bench) in BenchList.All) Console.WriteLine($"  {name,-10} {bench.Summary}");
    return 0;
}
// The transfer benchmarks relaunch this program to act as a peer.
if (args is [EnginePeer.CommandName, ..]) return EnginePeer.Run(args[1..]);
if (!BenchList.All.TryGetValue(args[0], out var chosen))
{
    Console.Error.WriteLine($"unknown benchmark '{args[0]}'; choose from {string.Join(", ", BenchList.All.Keys)}");
    return 2;
}
if (args.Contains("--help") || args.Contains("-h"))
{
    Console.WriteLine($"tests/bench {args[0]}: {chosen.Summary}\n\n{chosen.Options}");
    return 0;
}
try
{
    return chosen.Run(args[1..]);
}
catch (BenchUsageException e)
{
    Console.Error.WriteLine($"tests/bench {args[0]}: {e.Message}; see tests/bench {args[0]} --help");
    return 2;
}
