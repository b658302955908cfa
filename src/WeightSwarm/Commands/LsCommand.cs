using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Replies;
using WeightSwarm.Export.Offline;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>ls</c>: lists the catalogue and how much of each model this node stores.</summary>
internal static class LsCommand
{
    private static CommandGuide Guide => new(
        "docs/use-models.md",
        [
            new("weightswarm ls", "List the network's models"),
            new("weightswarm ls --here --sort here", "See which models use the most space on this node"),
            new("sudo weightswarm ls --from /mnt/disk2", "List the models on a donated disk, without a daemon"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var from = StandaloneSession.CreateOption();
        var verify = Syntax.BareFlag("--verify", "With --from: read all data on the disks and verify its hashes");
        var sort = Syntax.Choice(
            "--sort", ModelListQuery.Orders,
            "Sort by name, or put the largest size, most space used here or highest risk first");
        var here = Syntax.Flag("--here", "Only models of which this node stores anything");
        var atRisk = Syntax.Flag("--at-risk", "Only models that are endangered, critical, unreachable or lost");
        var minSize = Syntax.Size("--min-size", "Only models of at least this size");
        var command = new GuidedCommand("ls", "List the catalogued models", Guide)
        {
            sort, here, atRisk, minSize, from, verify,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(verify) is { Implicit: false } && result.GetResult(from) is null)
                result.AddError("--verify requires --from; use `weightswarm verify` to check this node's data");
        });
        return commandLine.Bind(command, (parsed, session) =>
        {
            var query = new ModelListQuery(
                parsed.GetValue(sort), parsed.GetValue(here), parsed.GetValue(atRisk), parsed.GetValue(minSize));
            return parsed.GetValue(from) is { Length: > 0 } sources
                ? ListAsync(sources, parsed.GetValue(verify), query, session) : ListAsync(query, session);
        });
    }

    private static async Task<ExitCode> ListAsync(ModelListQuery query, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var all = (await daemon.Client.ListAsync(new(), daemon.Unary())).Models;
        var health = query.NeedsRisk ? await daemon.Client.HealthAsync(new(), daemon.Unary()) : null;
        var risks = health?.Models.ToDictionary(model => model.InfoHashV2, model => model.Risk);
        var reply = new ListReply
        {
            Models = { query.Apply(all, m => (m.Name, m.Bytes, m.BytesHeld, risks?.GetValueOrDefault(m.InfoHashV2))) },
        };
        if (all.Count - risks?.Count is > 0 and int unrated)
            session.PrintHint($"The risk of {Plural.Format(unrated, "model")} is unknown: see `weightswarm health`");
        return session.Print(reply, text =>
        {
            if (reply.Models.Count > 0) WriteText(text, reply, risks);
            else if (all.Count > 0) session.PrintHint("No model matches.");
            else text.Line("No models yet. To add one: `weightswarm add ORG/MODEL`");
        });
    }

    private static async Task<ExitCode> ListAsync(
        string[] sources, bool verify, ModelListQuery query, CliSession session)
    {
        using var standalone = new StandaloneSession(session, sources);
        var warnings = standalone.Warnings;
        if (!standalone.HasSites)
        {
            if (query.NeedsRisk)
                throw CommandException.Usage("disks record no risk: leave out --at-risk and --sort risk");
            var models = await standalone.RunAsync(report => Task.FromResult(
                ModelCompletenessReport.List(sources, verify, report, warnings.Add, session.Cancellation)));
            var shown = query.Apply(
                models,
                m => (m.Entry?.Model ?? m.Id, (ulong)(m.Entry?.Bytes ?? 0), (ulong)(m.PresentBytes ?? 0), null));
            OfflineDiskReport.Print(session, shown, verify, warnings);
            return verify && shown.Any(model => model.HasFault) ? ExitCode.VerificationFailed : ExitCode.Ok;
        }
        if (verify)
            throw CommandException.Usage("--verify reads disks; leave it out, as a catalogue is always verified");
        if (query is { Here: true } or { Sort: "here" })
            throw CommandException.Usage("--here and --sort here apply to this node or to disks, not to a site");
        var sites = await standalone.OpenSitesAsync();
        var listed = query.Apply(sites.List(), one => (one.Model.Name, one.Model.Bytes, 0, one.Health));
        var output = new ListSitesOutput { Models = { listed }, Sites = { sites.Sites } };
        output.Warnings.Add(warnings);
        session.Print(output, text => PublishedSitesReport.WriteList(text, output));
        foreach (var line in PublishedSitesReport.Describe(sites.Sites)) session.PrintHint(line);
        return ExitCode.Ok;
    }

    private static void WriteText(TextOutput text, ListReply reply, Dictionary<string, string>? risks)
    {
        var hasRevisions = reply.Models.CountBy(model => model.GetLabel()).Any(name => name.Value > 1);
        var table = new Table(
            "NAME", hasRevisions ? "?REVISION" : "+REVISION", "?>SIZE", "HERE", risks is null ? "STATE" : "RISK");
        foreach (var model in reply.Models)
        {
            var state = model.Arriving is { } arrival ? ModelStatusText.FormatArrival(arrival)
                : risks?.GetValueOrDefault(model.InfoHashV2, "unknown") ?? UncataloguedModelMessages.FormatState(model);
            table.Add(
                model.GetLabel(), DisplayFormatter.Abbreviate(model.Revision), ByteSize.FormatCompact(model.Bytes),
                FormatLocalShare(text, model), MissingFilesFormatter.AppendLabel(state, model.Missing));
        }
        text.Table(table);
        foreach (var model in reply.Models)
            MissingFilesFormatter.WriteLine(text, model.Name, model.Revision, model.Missing);
        UncataloguedModelHints.WriteHint(text, reply.Models);
    }

    /// <summary>Formats the HERE column, such as "3 of 8 parts" or "all, your folder".</summary>
    internal static string FormatLocalShare(TextOutput text, ModelInfo model)
    {
        if (LocalHoldingFormatter.DescribeUnavailable(model) is { } unavailable) return unavailable;
        if (model.SlicesHeld == 0) return "-";
        var share = text.FormatShare(model.SlicesHeld, model.Slices);
        return model.InPlace ? $"{share}, your folder" : share;
    }
}
