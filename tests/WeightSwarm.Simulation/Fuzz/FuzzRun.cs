using System.Diagnostics;
using System.Globalization;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.Fuzz;

/// <summary>The result of fuzzing one target.</summary>
internal sealed record FuzzResult(
    string Target, long Inputs, long Accepted, long Milliseconds, long WorstBytes, long WorstMilliseconds,
    string? Crash);

/// <summary>The fuzz command: feeds mutated input to every parser.</summary>
internal static class FuzzRun
{
    /// <summary>Time limit for one input.</summary>
    public const long MaxMilliseconds = 5_000;

    /// <summary>
    /// Returns 0 if every input was accepted or rejected cleanly, 1 if not, and 2 for invalid arguments.
    /// </summary>
    public static int Run(string[] options, TextWriter output, TextWriter errors)
    {
        long inputs = 1_000_000;
        ulong seed = 1;
        var only = "";
        for (var i = 0; i < options.Length; i += 2)
        {
            var value = i + 1 < options.Length ? options[i + 1] : "";
            var read = options[i] switch
            {
                "--inputs" => long.TryParse(value, CultureInfo.InvariantCulture, out inputs) && inputs > 0,
                "--seed" => ulong.TryParse(value, CultureInfo.InvariantCulture, out seed),
                "--only" => (only = value).Length > 0,
                _ => false,
            };
            if (read) continue;
            errors.WriteLine($"invalid option \"{options[i]} {value}\"");
            return 2;
        }
        var targets = FuzzTargets.Create().Where(t => only.Length == 0 || t.Name == only).ToList();
        if (targets.Count > 0) return RunAll(targets, inputs, seed, output);
        var names = string.Join(", ", FuzzTargets.Create().Select(t => t.Name));
        errors.WriteLine($"unknown target \"{only}\"; the targets are {names}");
        return 2;
    }

    /// <summary>
    /// Fuzzes one target until the first exception, hang or excessive allocation. An input counts as a hang after the
    /// given timeout, by default one minute.
    /// </summary>
    public static FuzzResult RunTarget(FuzzTarget target, long inputs, ulong seed, TimeSpan? hangTimeout = null)
    {
        FuzzResult? result = null;
        Tuple<long, byte[]>? current = null;
        var worker = new Thread(() => result = Feed(target, inputs, seed, input => Volatile.Write(ref current, input)))
        {
            IsBackground = true,
        };
        worker.Start();
        for (Tuple<long, byte[]>? seen = null; !worker.Join(hangTimeout ?? TimeSpan.FromMinutes(1));)
        {
            var now = Volatile.Read(ref current);
            if (now is not null && ReferenceEquals(now, seen))
                return new FuzzResult(
                    target.Name, now.Item1, 0, 0, 0, 0, Describe(target, seed, now.Item1, now.Item2, "it hangs"));
            seen = now;
        }
        return result!;
    }

    private static FuzzResult Feed(FuzzTarget target, long inputs, ulong seed, Action<Tuple<long, byte[]>> starting)
    {
        var mutator = new Mutator(new SplitMix64(seed));
        var watch = Stopwatch.StartNew();
        long accepted = 0, worstBytes = 0, worstMs = 0, done = 0;
        string? crash = null;
        for (; done < inputs && crash is null; done++)
        {
            var bytes = mutator.Mutate(target.Samples, target.Tokens);
            starting(Tuple.Create(done, bytes));
            var (allocated, startedMs) = (GC.GetAllocatedBytesForCurrentThread(), watch.ElapsedMilliseconds);
            try
            {
                if (target.Read(bytes)) accepted++;
            }
            catch (Exception e)
            {
                crash = Describe(target, seed, done, bytes, e.ToString());
            }
            worstBytes = Math.Max(worstBytes, GC.GetAllocatedBytesForCurrentThread() - allocated);
            if (worstBytes >= target.MaxAllocatedBytes)
                crash ??= Describe(target, seed, done, bytes, $"allocated {worstBytes} bytes");
            var tookMs = watch.ElapsedMilliseconds - startedMs;
            worstMs = Math.Max(worstMs, tookMs);
            if (tookMs > MaxMilliseconds) crash ??= Describe(target, seed, done, bytes, $"took {tookMs} ms");
        }
        return new FuzzResult(target.Name, done, accepted, watch.ElapsedMilliseconds, worstBytes, worstMs, crash);
    }

    private static int RunAll(List<FuzzTarget> targets, long inputs, ulong seed, TextWriter output)
    {
        output.WriteLine($"{"target",-20} {"inputs",10} {"accepted",10} {"inputs/s",10} {"worst kB",9} {"worst ms",9}");
        long total = 0;
        var crashed = false;
        foreach (var target in targets)
        {
            var result = RunTarget(target, Math.Max(1, inputs / targets.Count), seed);
            total += result.Inputs;
            crashed |= result.Crash is not null;
            output.WriteLine(
                $"{result.Target,-20} {result.Inputs,10} {result.Accepted,10} " +
                $"{result.Inputs * 1000 / Math.Max(1, result.Milliseconds),10} {result.WorstBytes / 1000,9} " +
                $"{result.WorstMilliseconds,9}");
            if (result.Crash is not null) output.WriteLine(result.Crash);
        }
        output.WriteLine($"{total} inputs, {(crashed ? "CRASHED" : "no crash")}, seed {seed}");
        return crashed ? 1 : 0;
    }

    private static string Describe(FuzzTarget target, ulong seed, long number, byte[] bytes, string what) =>
        $"{target.Name}: input {number} of seed {seed}: {Convert.ToHexString(bytes)}\n{what}";
}
