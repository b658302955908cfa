using WeightSwarm.Control.Replies;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the result of <c>plan --what-if</c>.</summary>
internal static class WhatIfPlanPrinter
{
    public static void Write(TextOutput text, WhatIfReply reply)
    {
        text.Line($"If {reply.Assumption}{FormatNodesGone(reply)}:");
        text.Line();
        if (reply.Draws > 1) WriteDraws(text, reply);
        else WriteSingleOutcome(text, reply);
        text.Line();
        text.Line((reply.Draws > 1 ? "median: " : "") + FormatTotals(reply.Median));
        if (reply.Draws == 1) return;
        text.Line("worst:  " + FormatTotals(reply.Worst));
        if (reply.Models.Any(model => model.HasDrawsLost)) text.Line("mean:   " + FormatMeanLoss(reply));
        text.Line($"{reply.Draws} trials, each losing random nodes, with seed {reply.Seed}; the median and worst " +
            "outcomes are computed for each model");
    }

    private static void WriteSingleOutcome(TextOutput text, WhatIfReply reply)
    {
        var table = new Table(
            "NAME", "?REVISION", ">NOW", ">THEN", ">REPAIRED", ">?WANTED", "RISK", ">?TO COPY", ">?NOT PLACED");
        foreach (var model in reply.Models)
            table.Add(
                model.GetLabel(), DisplayFormatter.Abbreviate(model.Revision), TableCell.FromNumber(model.CopiesNow),
                TableCell.FromNumber(model.Median.Copies),
                TableCell.FromNumber(model.Median.CopiesRepaired), TableCell.FromNumber(model.Median.TargetCopies),
                TableCell.FromRisk(model.Median.Risk),
                FormatSize(model.Median.BytesToCopy), FormatSize(model.Median.BytesUnplaced));
        text.Table(table);
    }

    private static void WriteDraws(TextOutput text, WhatIfReply reply)
    {
        var table = new Table(
            "NAME", "?REVISION", ">NOW", ">MEDIAN", ">?REPAIRED", "RISK", ">WORST", ">?REPAIRED", ">?WANTED", "RISK");
        foreach (var model in reply.Models)
            table.Add(
                model.GetLabel(), DisplayFormatter.Abbreviate(model.Revision), TableCell.FromNumber(model.CopiesNow),
                TableCell.FromNumber(model.Median.Copies),
                TableCell.FromNumber(model.Median.CopiesRepaired), TableCell.FromRisk(model.Median.Risk),
                TableCell.FromNumber(model.Worst.Copies),
                TableCell.FromNumber(model.Worst.CopiesRepaired), TableCell.FromNumber(model.Worst.TargetCopies),
                TableCell.FromRisk(model.Worst.Risk));
        text.Table(table);
    }

    // The median hides a loss that happens in fewer than half of the draws.
    private static string FormatMeanLoss(WhatIfReply reply)
    {
        var lost = (double)reply.Models.Sum(model => model.DrawsLost) / reply.Draws;
        return FormattableString.Invariant($"{lost:0.##} of {Plural.Format(reply.Models.Count, "model")} lost ")
            + FormattableString.Invariant($"({100 * lost / reply.Models.Count:0.##} %); ")
            + "a model is lost if any one of its parts is lost";
    }

    private static string FormatNodesGone(WhatIfReply reply) =>
        reply.NodesGone == 0 ? "" : $" ({reply.NodesGone} of {reply.Nodes})";

    private static string FormatTotals(WhatIfTotals totals) =>
        $"{totals.Thin} thin, {totals.Endangered} endangered, {totals.Critical} critical, {totals.Lost} lost; "
        + (totals.BytesToCopy == 0 ? "nothing to copy" : $"{ByteSize.FormatCompact(totals.BytesToCopy)} to copy")
        + (totals.BytesUnplaced > 0
            ? $"; {ByteSize.FormatCompact(totals.BytesUnplaced)} cannot be copied (no source or no space)"
            : totals.BytesToCopy > 0 ? ", with enough free space for it" : "");

    private static string FormatSize(ulong bytes) => bytes == 0 ? "-" : ByteSize.FormatCompact(bytes);
}
