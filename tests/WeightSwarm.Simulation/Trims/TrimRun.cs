using System.Globalization;
using WeightSwarm.Simulation.Reports;

namespace WeightSwarm.Simulation.Trims;

/// <summary>Totals over many trials of one setting.</summary>
internal sealed class TrimTally
{
    public long Trials { get; private set; }
    public long BelowFloor { get; private set; }
    public long BelowTarget { get; private set; }
    public long Released { get; private set; }
    public long Remaining { get; private set; }
    public int MinCopies { get; private set; } = int.MaxValue;
    /// <summary>Seed of the first trial that fell below its floor.</summary>
    public ulong? FirstFailingSeed { get; private set; }

    public void Add(TrimOutcome outcome, int copies, ulong seed)
    {
        Trials++;
        Released += outcome.Released;
        Remaining += outcome.Remaining;
        MinCopies = Math.Min(MinCopies, outcome.MinCopies);
        if (outcome.MinCopies < Math.Min(copies, outcome.Floor)) BelowTarget++;
        if (outcome.MinCopies >= outcome.Floor) return;
        BelowFloor++;
        FirstFailingSeed ??= seed;
    }

    /// <summary>Runs trials with consecutive seeds.</summary>
    public static TrimTally Run(TrimSetting setting, long trials, ulong firstSeed)
    {
        var tally = new TrimTally();
        for (var i = 0L; i < trials; i++)
            tally.Add(new TrimTrial(setting, firstSeed + (ulong)i).Run(), setting.Copies, firstSeed + (ulong)i);
        return tally;
    }
}

/// <summary>trims [--trials N] [--seed S]: compares the release rule with naive alternatives.</summary>
internal static class TrimRun
{
    private static readonly (string Name, TrimSetting Setting)[] _settings =
    [
        ("naive", new TrimSetting { Rule = TrimRule.Naive }),
        ("naive, all within a minute", new TrimSetting
        {
            Rule = TrimRule.Naive, Timings = Core.Common.Policies.TimingProfile.Real with { ReleaseJitterMs = 60_000 },
        }),
        ("naive, fresh views, nobody dead", new TrimSetting
        {
            Rule = TrimRule.Naive, DelayMs = 1_000, DeadPercent = 0, PartitionPercent = 0, SkewMs = 0,
        }),
        ("by gossip alone, W = 30 s",
            new TrimSetting { Timings = WithReleaseWait(30_000), Rule = TrimRule.TicketedByGossipAlone }),
        ("by gossip alone, W = 30 min", new TrimSetting { Rule = TrimRule.TicketedByGossipAlone }),
        ("ticketed, W = 3 min", new TrimSetting { Timings = WithReleaseWait(180_000) }),
        ("ticketed, W = 30 min", new TrimSetting()),
        ("ticketed, with drains", new TrimSetting { DrainPercent = 30 }),
        ("ticketed, rescue among 3 to 5", new TrimSetting { Copies = 2, LeavesTwo = true, MaxSurplus = 3 }),
        ("ticketed, 3 to 5 all leave", new TrimSetting { LeavesTwo = true, DrainPercent = 100, MaxSurplus = 3 }),
    ];

    /// <summary>Returns 0 on success, 1 if the product's rule fell below its floor, 2 for invalid arguments.</summary>
    public static int Run(string[] options, TextWriter output, TextWriter errors)
    {
        long trials = 20_000;
        ulong seed = 1;
        for (var i = 0; i + 1 < options.Length; i += 2)
            if (!(options[i] == "--trials" && long.TryParse(options[i + 1], CultureInfo.InvariantCulture, out trials))
                && !(options[i] == "--seed" && ulong.TryParse(options[i + 1], CultureInfo.InvariantCulture, out seed)))
                return PrintUsageError(errors, options[i]);
        if (options.Length % 2 != 0 || trials < 1) return PrintUsageError(errors, options.LastOrDefault() ?? "");
        output.WriteLine($"{"rule",-38} {"trials",9} {"< floor",9} {"P(<N)",10} {"fewest",7} {"left",6} first seed");
        var broken = false;
        foreach (var (name, setting) in _settings)
        {
            // The other rules only show that a trial can fail, so a short run is enough.
            var isProductRule = setting.Rule == TrimRule.Ticketed;
            var tally = TrimTally.Run(setting, isProductRule ? trials : Math.Min(trials, 100_000), seed);
            output.WriteLine(FormatRow(name, tally));
            broken |= isProductRule && tally.BelowFloor > 0;
        }
        return broken ? 1 : 0;
    }

    private static string FormatRow(string name, TrimTally tally) => string.Create(CultureInfo.InvariantCulture,
        $"{name,-38} {tally.Trials,9} {tally.BelowFloor,9} {FormatPercent(tally.BelowTarget, tally.Trials),10} " +
        $"{tally.MinCopies,7} {tally.Remaining / (decimal)tally.Trials,6:F2} {tally.FirstFailingSeed}");

    private static string FormatPercent(long part, long total) =>
        string.Create(CultureInfo.InvariantCulture, $"{100 * part / (decimal)total:F4} %");

    private static Core.Common.Policies.TimingProfile WithReleaseWait(long waitMs) =>
        Core.Common.Policies.TimingProfile.Real with { ReleaseWaitMs = waitMs };

    private static int PrintUsageError(TextWriter errors, string option)
    {
        errors.WriteLine($"invalid option \"{option}\"\n{Help.GetText("trims")}");
        return 2;
    }
}
