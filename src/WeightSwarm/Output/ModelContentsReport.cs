using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the file and holder tables of <c>show</c>. On a terminal, long tables are truncated.</summary>
internal static class ModelContentsReport
{
    private const int MaxRows = 20;

    /// <summary>
    /// Writes a table of the model's files in the given order. If the table must be truncated, shows the largest files
    /// instead.
    /// </summary>
    public static void WriteFiles(TextOutput text, IReadOnlyList<V1.FileInfo> files)
    {
        var shown = text.GetShownCount(files.Count, MaxRows);
        if (shown < files.Count) files = [.. files.OrderByDescending(file => file.Bytes)];
        var table = new Table(">SIZE", "?SHA-256", "FILE");
        foreach (var file in files.Take(shown))
            table.Add(
                ByteSize.FormatCompact(file.Bytes), DisplayFormatter.OrDash(DisplayFormatter.Abbreviate(file.Sha256)),
                file.Path);
        text.Table(table);
        if (shown == files.Count) return;
        var bytes = files.Skip(shown).Aggregate(0UL, (sum, file) => sum + file.Bytes);
        text.Line(
            $"And {Plural.Format(files.Count - shown, "more file")}, {ByteSize.FormatCompact(bytes)} in total; " +
            "--wide lists all.");
    }

    /// <summary>
    /// Writes a table of the nodes that store the model. On a terminal, nodes whose copies do not count towards the
    /// replica target come first, then offline nodes.
    /// </summary>
    public static void WriteHolders(TextOutput text, IReadOnlyList<HolderInfo> holders)
    {
        var shown = text.GetShownCount(holders.Count, MaxRows);
        if (text.IsTerminal)
            holders = [.. holders.OrderBy(h => h.Counted).ThenBy(h => h.Online).ThenByDescending(h => h.AbsentS)];
        var table = new Table("KEPT BY", ">PARTS", "?>CHECKED", "?COUNTS", "LAST SEEN");
        foreach (var holder in holders.Take(shown))
            table.Add(
                $"{DisplayFormatter.Abbreviate(holder.NodeId)}{(holder.InPlace ? " (own folder)" : "")}",
                TableCell.FromNumber(holder.Slices), TableCell.FromNumber(holder.SlicesVerified),
                holder.Counted ? "yes" : "no",
                holder.Online ? "online" : $"{DurationFormatter.Format(TimeSpan.FromSeconds(holder.AbsentS))} ago");
        text.Table(table);
        if (shown == holders.Count) return;
        var rest = holders.Skip(shown).ToList();
        text.Line(
            $"And {Plural.Format(rest.Count, "more node")} ({rest.Count(h => h.Counted)} counted, " +
            $"{rest.Count(h => h.Online)} online); --wide lists all.");
    }
}
