using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Simulation.Churn;

/// <summary>Builds the named integer figures of a run. Each name includes its unit.</summary>
internal static class ChurnReport
{
    /// <summary>
    /// Returns the mean number of slices per living node, and the standard deviation in per mille of it.
    /// </summary>
    public static (long MeanHundredths, long SpreadPerMille) ComputeFill(ChurnWorld world)
    {
        var held = world.Nodes.Where(n => !n.Dead).Select(n => (long)n.Held.Count).ToList();
        var mean = 100 * held.Sum() / Math.Max(1, held.Count);
        var variance = held.Sum(h => (100 * h - mean) * (100 * h - mean)) / Math.Max(1, held.Count);
        return (mean, mean == 0 ? 0 : 1_000 * IntegerSqrt(variance) / mean);
    }

    public static SortedDictionary<string, long> Build(
        ChurnWorld world, (long MeanHundredths, long SpreadPerMille) initial)
    {
        var f = world.Figures;
        var (peak, median) = f.GetFetchesPerDay();
        var end = ComputeFill(world);
        var sliceMs = (Int128)world.Setting.Slices * world.NowMs;
        var figures = new SortedDictionary<string, long>(StringComparer.Ordinal)
        {
            ["models"] = world.Catalogue.Models.Length,
            ["models lost"] = f.ModelsLost,
            ["models lost at one blow"] = f.ModelsLostSimultaneously,
            ["copies made to consolidate"] = f.Consolidated,
            ["slices lost"] = f.Lost,
            ["slices lost at one blow"] = f.LostSimultaneously,
            ["copies destroyed"] = f.DestroyedBytes / ChurnSettings.SliceBytes,
            ["copies made"] = f.FetchesCompleted,
            ["traffic / destroyed, per mille"] =
                (long)((Int128)f.RepairedBytes * 1_000 / Math.Max(1, f.DestroyedBytes)),
            ["fetches given up"] = f.FetchesCancelled,
            ["mean copies, hundredths"] = f.MeanCopiesHundredths,
            ["copies p99"] = f.GetCopiesPercentile(99),
            ["copies most"] = f.GetCopiesPercentile(100),
            ["0 online, per million of slice-hours"] = (long)(f.UnreachableMs * (Int128)1_000_000 / sliceMs),
            ["U0 claims"] = f.ClaimDelays0.Count,
            ["U0 claim p50 ms"] = ChurnFigures.GetPercentile(f.ClaimDelays0, 50),
            ["U0 claim p99 ms"] = ChurnFigures.GetPercentile(f.ClaimDelays0, 99),
            ["U0 repaired p99 s"] =
                ChurnFigures.GetPercentile(f.Repairs[(int)RepairUrgency.LastCopy], 99) / ChurnSettings.Second,
            ["U0 repaired most s"] =
                ChurnFigures.GetPercentile(f.Repairs[(int)RepairUrgency.LastCopy], 100) / ChurnSettings.Second,
            ["U1 repaired p99 s"] =
                ChurnFigures.GetPercentile(f.Repairs[(int)RepairUrgency.FewCopies], 99) / ChurnSettings.Second,
            ["U2 repaired p99 s"] =
                ChurnFigures.GetPercentile(f.Repairs[(int)RepairUrgency.BelowTarget], 99) / ChurnSettings.Second,
            ["fetches per day, median"] = median,
            ["fetches per day, peak"] = peak,
            ["trimmed"] = f.Trimmed,
            ["trims withdrawn"] = f.TrimsWithdrawn,
            ["slices per node, hundredths"] = end.MeanHundredths,
            ["spread at the start, per mille"] = initial.SpreadPerMille,
            ["spread at the end, per mille"] = end.SpreadPerMille,
            ["h to N copies after the story"] = f.HealedMs is { } healed ? healed / ChurnSettings.Hour : -1,
            ["copies most 14 d after the story"] = f.SurplusAfterIncident ?? -1,
            ["slice-hours with one copy left"] = f.ReplicaDurations.GetHours(1),
            ["events"] = world.Events,
        };
        foreach (var (name, mean) in world.Survey.GetMeans()) figures[name] = mean;
        foreach (var percent in (ReadOnlySpan<int>)[50, 99])
        {
            figures[$"repair of all, p{percent} min"] = GetRepairMinutes(f.ModelRepairs, percent);
            figures[$"repair of 400 GiB, p{percent} min"] =
                GetRepairMinutes(f.ModelRepairs.Where(repair => repair.Slices == ModelSurvey.LargeSlices), percent);
        }
        return figures;
    }

    private static long GetRepairMinutes(IEnumerable<(int Slices, long Ms)> repairs, int percent) =>
        ChurnFigures.GetPercentile([.. repairs.Select(repair => repair.Ms / ChurnSettings.Minute)], percent);

    private static long IntegerSqrt(long square)
    {
        long low = 0, high = 1L << 31;
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (middle * middle <= square) low = middle;
            else high = middle - 1;
        }
        return low;
    }
}
