using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the result of <c>plan --what-if</c>.</summary>
internal static class WhatIfPlanPrinter
{
    public static void Print(CliSession session, WhatIfReply reply) => session.Print(
        "plan-what-if", json => WriteJson(json, reply), text => WriteText(text, reply));

    private static void WriteJson(Utf8JsonWriter json, WhatIfReply reply)
    {
        json.WriteString("assumption", reply.Assumption);
        json.WriteNumber("draws", reply.Draws);
        json.WriteNumber("seed", reply.Seed);
        json.WriteNumber("nodes_gone", reply.NodesGone);
        json.WriteNumber("nodes", reply.Nodes);
        json.WriteObjects("models", reply.Models, (item, model) =>
        {
            item.WriteString("name", model.Name);
            item.WriteString("revision", model.Revision);
            item.WriteString("info_hash_v2", model.InfoHashV2);
            item.WriteNumber("copies_now", model.CopiesNow);
            if (model.HasDrawsLost) item.WriteNumber("draws_lost", model.DrawsLost);
            item.WriteObject("median", model.Median, WriteOutcome);
            item.WriteObject("worst", model.Worst, WriteOutcome);
        });
        json.WriteObject("median", reply.Median, WriteTotals);
        json.WriteObject("worst", reply.Worst, WriteTotals);
    }

    private static void WriteOutcome(Utf8JsonWriter json, WhatIfOutcome outcome)
    {
        json.WriteNumber("target_copies", outcome.TargetCopies);
        json.WriteNumber("copies", outcome.Copies);
        json.WriteNumber("copies_repaired", outcome.CopiesRepaired);
        json.WriteString("risk", outcome.Risk);
        json.WriteNumber("bytes_to_copy", outcome.BytesToCopy);
        json.WriteNumber("bytes_unplaced", outcome.BytesUnplaced);
    }

    private static void WriteTotals(Utf8JsonWriter json, WhatIfTotals totals)
    {
        json.WriteNumber("thin", totals.Thin);
        json.WriteNumber("endangered", totals.Endangered);
        json.WriteNumber("critical", totals.Critical);
        json.WriteNumber("lost", totals.Lost);
        json.WriteNumber("bytes_to_copy", totals.BytesToCopy);
        json.WriteNumber("bytes_unplaced", totals.BytesUnplaced);
    }

    private static void WriteText(TextOutput text, WhatIfReply reply)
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
                model.Name, DisplayFormatter.Abbreviate(model.Revision), TableCell.FromNumber(model.CopiesNow),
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
                model.Name, DisplayFormatter.Abbreviate(model.Revision), TableCell.FromNumber(model.CopiesNow),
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
