using System.Globalization;
using WeightSwarm.Simulation.Reports;

namespace WeightSwarm.Simulation.Proofs;

/// <summary>proofs [--trials N] [--seed S]: checks that no honest audit fails and no mutated proof passes.</summary>
internal static class ProofRun
{
    /// <summary>Returns 0 on success, 1 if a trial gave the wrong result, 2 for invalid arguments.</summary>
    public static int Run(string[] options, TextWriter output, TextWriter errors)
    {
        long trials = 20_000;
        ulong seed = 1;
        for (var i = 0; i + 1 < options.Length; i += 2)
            if (!(options[i] == "--trials" && long.TryParse(options[i + 1], CultureInfo.InvariantCulture, out trials))
                && !(options[i] == "--seed" && ulong.TryParse(options[i + 1], CultureInfo.InvariantCulture, out seed)))
                return PrintUsageError(errors, options[i]);
        if (options.Length % 2 != 0 || trials < 1) return PrintUsageError(errors, options.LastOrDefault() ?? "");
        var tally = ProofTally.Run(trials, seed);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{tally.Trials} honest audits, {tally.Lost} of them lost: {tally.FalseFailures} false failures"));
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{tally.Trials} mutated proofs: {tally.Accepted} accepted"));
        if (tally.FirstWrong is not { } wrong) return 0;
        errors.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"first wrong result: trial {wrong} of seed {seed}"));
        return 1;
    }

    private static int PrintUsageError(TextWriter errors, string option)
    {
        errors.WriteLine($"invalid option \"{option}\"\n{Help.GetText("proofs")}");
        return 2;
    }
}
