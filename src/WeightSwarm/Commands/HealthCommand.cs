using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>health [MODEL]</c>: shows each model's number of copies and risk level.</summary>
internal static class HealthCommand
{
    // Best first. Any level after "thin" makes the command fail.
    private static readonly string[] _risks = ["safe", "thin", "endangered", "critical", "lost"];

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        model.Arity = ArgumentArity.ZeroOrOne;
        var command = new Command("health", "Show the number of copies and the risk level of each model") { model };
        WatchMode.Bind(commandLine, command, (parsed, session) => RunAsync(parsed.GetValue(model) ?? "", session));
        return command;
    }

    private static async Task<ExitCode> RunAsync(string name, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.HealthAsync(new HealthRequest { Model = name }, daemon.Unary());
        for (var i = 0; i < reply.Troubles.Count; i++)
            reply.Troubles[i] = DiagnosticReport.CompleteCommands(session, reply.Troubles[i]);
        session.Print("health", json => WriteJson(json, reply),
            text => new ModelHealthTextReport(reply, session.Terminal.Clock).Write(text));
        return reply.Models.Any(model => model.Risk is not ("safe" or "thin")) ? ExitCode.ModelAtRisk : ExitCode.Ok;
    }

    private static void WriteJson(Utf8JsonWriter json, HealthReply reply)
    {
        json.WriteObjects("models", reply.Models, WriteModel);
        json.WriteStartObject("summary");
        foreach (var risk in _risks) json.WriteNumber(risk, reply.Models.Count(model => model.Risk == risk));
        if (reply.Models.Count(model => model.Risk == UnreachableNodeFormatter.Risk) is > 0 and var unreachable)
            json.WriteNumber(UnreachableNodeFormatter.Risk, unreachable);
        json.WriteEndObject();
        if (reply.WatchedByOthers > 0) json.WriteNumber("watched_by_others", reply.WatchedByOthers);
        if (reply.ModelsUnlisted > 0) json.WriteNumber("models_unlisted", reply.ModelsUnlisted);
        SpaceShortfallReport.WriteField(json, reply.SpaceNeededBytes);
        if (reply.CutOff) json.WriteBoolean("cut_off", true);
        if (reply.Troubles.Count > 0) DiagnosticReport.WriteFields(json, reply.Troubles);
        json.WriteString("basis", reply.Basis);
        LossProbabilityFormatter.WriteLifetime(json, reply.Lifetime);
    }

    private static void WriteModel(Utf8JsonWriter json, ModelHealth model)
    {
        json.WriteString("name", model.Name);
        json.WriteString("revision", model.Revision);
        json.WriteString("info_hash_v2", model.InfoHashV2);
        json.WriteNumber("bytes", model.Bytes);
        json.WriteNumber("slices", model.Slices);
        json.WriteNumber("slices_below_target", model.SlicesBelowTarget);
        json.WriteNumber("target_copies", model.TargetCopies);
        json.WriteStartObject("copies");
        json.WriteNumber("counted", model.Counted);
        json.WriteNumber("verified", model.Verified);
        json.WriteNumber("claimed", CountUnaudited(model));
        json.WriteNumber("online", model.Online);
        json.WriteNumber("fetching", model.Fetching);
        if (model.HasWhole) json.WriteNumber("whole", model.Whole);
        json.WriteEndObject();
        json.WriteString("risk", model.Risk);
        MissingFilesFormatter.Write(json, model.Missing);
        json.WriteOptional("extent", model.Extent);
        ModelDependencyFormatter.Write(json, model.Needed);
        json.WriteOptional("wanted_by_nobody", model.WantedByNobody);
        if (model.StalledBy.Length > 0) json.WriteString("stalled_by", model.StalledBy);
        if (model.UnreachableHolders.Count > 0) WriteUnreachable(json, model);
        if (model.HasLossWithinAYear) json.WriteNumber("loss_within_a_year", model.LossWithinAYear);
        else json.WriteNull("loss_within_a_year");
        if (model.LastDrill is { } drill) TestRestoreReport.WriteObject(json, "last_drill", drill);
        json.WriteBoolean("spare_node", model.HasSpareNode);
        json.WriteObject("next_copy", model.NextCopy, WriteNextCopy);
        json.WriteObject("origin", model.Origin, UpstreamStatusFormatter.Write);
    }

    private static void WriteUnreachable(Utf8JsonWriter json, ModelHealth model)
    {
        json.WriteNumber("slices_unreachable", model.SlicesUnreachable);
        json.WriteObjects("unreachable_holders", model.UnreachableHolders, (item, holder) =>
        {
            item.WriteString("node_id", holder.NodeId);
            item.WriteString("reason", holder.Reason);
        });
    }

    private static void WriteNextCopy(Utf8JsonWriter json, NextCopyInfo next)
    {
        json.WriteNumber("bytes", next.Bytes);
        json.WriteNumber("bytes_done", next.BytesDone);
        json.WriteTime("begins_at", next.BeginsMs);
        json.WriteTime("expected_at", next.ExpectedMs);
        json.WriteOptional("waits_for", next.WaitsFor);
    }

    private static uint CountUnaudited(ModelHealth model) => model.Counted - Math.Min(model.Counted, model.Verified);
}
