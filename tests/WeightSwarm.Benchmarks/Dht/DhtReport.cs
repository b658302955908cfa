namespace WeightSwarm.Benchmarks.Dht;

/// <summary>A holder's figures. <c>Keys</c> counts all keys that it announced, including v2 and network keys.</summary>
internal sealed record HolderResult(
    HolderPlan Plan, int Models, RouterLoad WarmUp, RouterLoad Steady, int Keys, int? StatusAnnounced,
    int? StatusNotAnnounced, IReadOnlyList<SearchResult> Searches);

/// <summary>Prints the results of <see cref="DhtBench"/> and compares them with the goals.</summary>
internal static class DhtReport
{
    private const int GoalGigabytes = 4, GoalEntries = 1500, GoalPercentFound = 99;

    public static void PrintTables(IReadOnlyList<HolderResult> results)
    {
        Console.WriteLine("\nTraffic is both directions at the router's WAN, with IP but without Ethernet headers.");
        PrintCostRow("", "", "GB a month", "GB a month", "NAT entries", "NAT entries", "keys", "status: models");
        PrintCostRow("holder", "models", "warm-up", "steady", "warm-up", "steady", "announced", "announced / not");
        foreach (var one in results)
            PrintCostRow(
                one.Plan.Name, $"{one.Models}", $"{one.WarmUp.GigabytesPerMonth:0.00}",
                $"{one.Steady.GigabytesPerMonth:0.00}", $"{one.WarmUp.PeakEntries}", $"{one.Steady.PeakEntries}",
                $"{one.Keys}", one.StatusAnnounced is null ? "-" : $"{one.StatusAnnounced} / {one.StatusNotAnnounced}");
        Console.WriteLine($"\nA search for a key that was announced before has {SearchSeries.TimeoutSeconds} s.");
        PrintSearchRow("holder", "keys", "models announced", "searches", "found", "median s", "95th pct s");
        foreach (var (name, one) in results.SelectMany(holder => holder.Searches, (h, one) => (h.Plan.Name, one)))
            PrintSearchRow(
                name, one.Keys, $"{one.Announced}", $"{one.Searches}", $"{one.Found}", $"{one.MedianSeconds:0.0}",
                $"{one.Percentile95Seconds:0.0}");
    }

    /// <summary>Prints the daemon's goals, and returns whether all are met.</summary>
    public static bool Judge(IReadOnlyList<HolderResult> results)
    {
        var areMet = true;
        Console.WriteLine("\nGoals at the default sizes and durations:");
        foreach (var one in results.Where(one => !one.Plan.IsStock))
        {
            var gigabytes = one.Steady.GigabytesPerMonth;
            var entries = Math.Max(one.WarmUp.PeakEntries, one.Steady.PeakEntries);
            var percent = one.Searches.Min(series => 100.0 * series.Found / Math.Max(series.Searches, 1));
            if (!one.Plan.IsLarge)
                Print($"{gigabytes:0.00} GB a month", $"under {GoalGigabytes}", gigabytes < GoalGigabytes);
            if (!one.Plan.IsUnlimited) Print($"{entries} NAT entries", $"under {GoalEntries}", entries < GoalEntries);
            Print($"{percent:0.0} % found in its worst series", $"{GoalPercentFound}", percent >= GoalPercentFound);

            void Print(string figure, string goal, bool isMet)
            {
                areMet &= isMet;
                Console.WriteLine($"{one.Plan.Name}: {figure}; goal {goal}: {(isMet ? "met" : "MISSED")}");
            }
        }
        return areMet;
    }

    private static void PrintCostRow(params string[] c) =>
        Console.WriteLine($"{c[0],-12}{c[1],7}{c[2],12}{c[3],12}{c[4],13}{c[5],13}{c[6],11}{c[7],17}");

    private static void PrintSearchRow(params string[] c) =>
        Console.WriteLine($"{c[0],-12}{c[1],-16}{c[2],17}{c[3],10}{c[4],7}{c[5],10}{c[6],12}");
}
