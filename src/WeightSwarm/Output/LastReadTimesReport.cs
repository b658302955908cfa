using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints when stored models were last read from disk, for <c>show</c> and <c>status</c>.</summary>
internal static class LastReadTimesReport
{
    private const int MaxShown = 10;

    /// <summary>Writes one line per model, least recently read first.</summary>
    public static void WriteText(TextOutput text, IReadOnlyCollection<ModelReadInfo> reads, DateTimeOffset now)
    {
        foreach (var read in reads.OrderBy(read => read.ReadMs).Take(MaxShown))
            text.Field("Last read", $"{read.Name}@{DisplayFormatter.Abbreviate(read.Revision)}: {Format(read, now)}");
        if (reads.Count > MaxShown)
            text.Field("Last read", $"{Plural.Format(reads.Count - MaxShown, "more model")}, all read more recently " +
                "than those above");
    }

    /// <summary>
    /// Formats when this node last read a model from disk ("3 days ago"), and how many of its slices may be damaged.
    /// </summary>
    public static string Format(ModelReadInfo read, DateTimeOffset now)
    {
        var suspect = read.SlicesDoubted == 0 ? ""
            : $"; {Plural.Format(read.SlicesDoubted, "part")} possibly damaged, being re-verified and repaired";
        return DisplayFormatter.FormatAge(read.ReadMs, now) + suspect;
    }
}
