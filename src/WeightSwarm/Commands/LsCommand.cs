using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>ls</c>: lists the catalogue and how much of each model this node stores.</summary>
internal static class LsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var from = StandaloneSession.CreateOption();
        var verify = new Option<bool>("--verify")
        {
            Description = "With --from: read all data on the disks and verify its hashes",
            Arity = ArgumentArity.Zero,
        };
        var command = new Command("ls", "List the catalogued models") { from, verify };
        command.Validators.Add(result =>
        {
            if (result.GetResult(verify) is { Implicit: false } && result.GetResult(from) is null)
                result.AddError("--verify requires --from; use `weightswarm verify` to check this node's data");
        });
        return commandLine.Bind(command, (parsed, session) => parsed.GetValue(from) is { Length: > 0 } sources
            ? ListAsync(sources, parsed.GetValue(verify), session)
            : session.PrintReplyAsync(daemon => daemon.Client.ListAsync(new(), daemon.Unary()), WriteText));
    }

    private static async Task<ExitCode> ListAsync(string[] sources, bool verify, CliSession session)
    {
        using var standalone = new StandaloneSession(session, sources);
        var warnings = standalone.Warnings;
        if (!standalone.HasSites)
        {
            var models = await standalone.RunAsync(report => Task.FromResult(
                ModelCompletenessReport.List(sources, verify, report, warnings.Add, session.Cancellation)));
            OfflineDiskReport.Print(session, models, verify, warnings);
            return ExitCode.Ok;
        }
        if (verify) throw CliException.Usage("--verify reads disks; leave it out, as a catalogue is always verified");
        var sites = await standalone.OpenSitesAsync();
        var output = new ListSitesOutput { Models = { sites.List() }, Sites = { sites.Sites } };
        output.Warnings.Add(warnings);
        session.Print(output, text => PublishedSitesReport.WriteList(text, output));
        foreach (var line in PublishedSitesReport.Describe(sites.Sites)) session.PrintHint(line);
        return ExitCode.Ok;
    }

    private static void WriteText(TextOutput text, ListReply reply)
    {
        if (reply.Models.Count == 0)
        {
            text.Line("No models yet. To add one: `weightswarm add ORG/MODEL`");
            return;
        }
        var table = new Table("NAME", "?REVISION", "?>SIZE", "HERE", "STATE");
        foreach (var model in reply.Models)
        {
            table.Add(
                model.Name, DisplayFormatter.Abbreviate(model.Revision), ByteSize.FormatCompact(model.Bytes),
                FormatLocalShare(model), MissingFilesFormatter.AppendLabel(model.State, model.Missing));
        }
        text.Table(table);
        foreach (var model in reply.Models)
            MissingFilesFormatter.WriteLine(text, model.Name, model.Revision, model.Missing);
        UncataloguedModelHints.WriteHint(text, reply.Models);
    }

    /// <summary>Formats the HERE column, such as "3 of 8 parts" or "all, your folder".</summary>
    private static string FormatLocalShare(ModelInfo model)
    {
        if (model.SlicesHeld == 0) return "-";
        var share = model.SlicesHeld == model.Slices ? "all" : $"{model.SlicesHeld} of {model.Slices} parts";
        return model.InPlace ? $"{share}, your folder" : share;
    }
}
