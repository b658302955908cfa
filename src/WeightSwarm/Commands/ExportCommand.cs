using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Exporting;
using WeightSwarm.Cli.Output;
using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>export MODEL --to TOOL</c>: links or copies a model into another program's folder.</summary>
internal static class ExportCommand
{
    private static readonly Dictionary<string, ExportTargetTool> _targets = new()
    {
        // If Hugging Face reports that a model does not exist, its clients do not fall back to the cache.
        ["hf-cache"] = new(KnownToolCaches.HuggingFace, ExportFileSelector.ForHubCache, name =>
            $"Load it as {name}; set HF_HUB_OFFLINE=1 if it is no longer on Hugging Face"),
        ["ollama"] = new(
            KnownToolCaches.Ollama, ExportFileSelector.ForOllama, name => $"Run it with 'ollama run {name}'"),
        ["lmstudio"] = new(
            KnownToolCaches.LmStudio, ExportFileSelector.ForLmStudio, name => $"LM Studio lists it as {name}"),
    };

    /// <summary>
    /// A program that models can be exported to, with its display name, its file layout and its instructions for
    /// loading a model.
    /// </summary>
    private sealed record ExportTargetTool(
        string Tool, Func<LocateReply, string[], ToolCacheLayout> Layout, Func<string, string> FormatUsage);

    /// <param name="Model">The model to export.</param>
    /// <param name="To">The target program.</param>
    /// <param name="Folder">Absolute target folder; null for the program's default.</param>
    /// <param name="Files">Globs; empty for the files that the program needs.</param>
    /// <param name="Copy">Copy every file instead of linking it.</param>
    private sealed record Options(string Model, string To, string? Folder, string[] Files, bool Copy);

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var folder = new Argument<string?>("DIR")
        {
            Description = "Model folder of the program named by --to (default: its standard location)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var to = new Option<string>("--to")
        {
            Description =
                "Target program; use hf-cache for transformers, vLLM, llama.cpp and other Hugging Face clients",
            HelpName = "TOOL",
            Required = true,
        };
        to.AcceptOnlyFromAmong([.. _targets.Keys]);
        var files = CommonOptions.Files();
        var copy = new Option<bool>("--copy")
        {
            Description = "Copy files instead of linking them (required if DIR is on another file system)",
        };
        var command = new Command("export", "Link a model into Ollama, LM Studio or the Hugging Face cache")
        {
            model, folder, to, files, copy,
        };
        return commandLine.Bind(command, parsed => new Options(
            parsed.GetRequiredValue(model), parsed.GetRequiredValue(to),
            CommonOptions.ToAbsolute(parsed.GetValue(folder)),
            CommonOptions.SelectFiles(parsed.GetRequiredValue(model), parsed.GetValue(files)), parsed.GetValue(copy)),
            RunAsync);
    }

    private static async Task<ExitCode> RunAsync(Options options, CliSession session)
    {
        var target = _targets[options.To];
        var folder = options.Folder ?? GetDefaultFolder(target.Tool, session);
        using var daemon = await session.ConnectAsync();
        var request = new LocateRequest { Model = options.Model, Files = { options.Files } };
        // No timeout: under a rate limit, the files of an attached commit can take minutes.
        var model = await daemon.Client.LocateAsync(request, daemon.Streaming());
        var layout = target.Layout(model, options.Files);
        if (!session.Json)
            foreach (var warning in model.Model.Warnings) session.PrintHint($"Warning: {warning}.");
        session.AfterInterrupt = "run the same command again to resume";
        try
        {
            var counts = await ProgressDisplay.ShowAsync(session.Terminal, report => Task.Run(
                () => Write(layout, folder, options.Copy, FileOwner.GetUserId(daemon.SocketPath), report, session)));
            Print(session, options.To, folder, model, layout, counts, target.FormatUsage);
            return ExitCode.Ok;
        }
        catch (CliException e) when (e.Code == ErrorCode.Corrupt)
        {
            throw new CliException(e, $"{e.Message}; {await ReportDamageAsync(daemon, model.Model)}");
        }
    }

    private static string GetDefaultFolder(string tool, CliSession session)
    {
        var environment = session.CallerEnvironment;
        return KnownToolCaches.FindActive(tool, environment, environment("HOME") ?? "")
            ?? throw new CliException(
                ExitCode.Usage, ErrorCode.NoHome,
                $"cannot find the model folder of {tool} because HOME is not set: specify the folder");
    }

    private static ToolCacheWriter.ExportFileCounts Write(
        ToolCacheLayout layout, string folder, bool copy, uint daemon, ProgressDisplay.ProgressCallback report,
        CliSession session)
    {
        using var tree = new ExportFolderTree(session.SudoUser?.Id ?? 0);
        var exporter = new FileExporter(daemon, copy, tree, new ExportFileVerifier(report, session.Cancellation));
        return new ToolCacheWriter(folder, tree, exporter).Write(layout, session.Cancellation);
    }

    /// <summary>
    /// Has the daemon verify the model, so that the damaged replica is no longer counted. Returns advice for the user
    /// on getting an intact copy.
    /// </summary>
    private static async Task<string> ReportDamageAsync(DaemonConnection daemon, ModelInfo model)
    {
        var name = ShellQuoting.Quote(model.InfoHashV2);
        try
        {
            using var call = daemon.Client.Verify(new VerifyRequest { Model = model.InfoHashV2 }, daemon.Streaming());
            while (await call.ResponseStream.MoveNext())
            {
            }
            return model.InPlace
                ? $"the node never changes your own files, but `weightswarm restore {name} DIR` fetches an intact copy"
                : "the node will repair it if another node has a copy: run this command again in a moment";
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            return $"run `weightswarm verify {name}` to repair it";
        }
    }

    private static void Print(
        CliSession session, string to, string folder, LocateReply model, ToolCacheLayout layout,
        ToolCacheWriter.ExportFileCounts counts, Func<string, string> formatUsage)
    {
        var bytes = layout.Files.Aggregate(0UL, (sum, file) => sum + file.Source.Bytes);
        // Name the revision if it is not the main one in the Hugging Face cache or in the catalogue.
        var revision = to == "hf-cache" && (!model.Newest || counts.ConflictingMetadataFiles.Count > 0)
            ? model.Commit : "";
        var output = new ExportOutput
        {
            Model = model.Model,
            To = to,
            Folder = folder,
            Name = layout.Name,
            Revision = revision,
            Files = layout.Files.Length,
            Bytes = bytes,
            Linked = counts.Linked,
            Copied = counts.Copied,
            Kept = counts.Kept,
            LeftOut = { layout.LeftOut },
        };
        session.Print(output, text =>
        {
            var how = counts.Copied > 0
                ? $"{counts.Copied} copied" + (counts.Linked > 0 ? $" and {counts.Linked} linked" : "")
                : counts.Linked > 0 ? "linked, using no extra disk space" : "all already present";
            text.Line($"{model.Model.Name} is in {folder}: {Plural.Format(layout.Files.Length, "file")}, "
                + $"{ByteSize.FormatCompact(bytes)}, {how}");
            if (counts.UserFilesCopied > 0)
                text.Line(
                    "Large files that you added were copied, because editing a hard link would change the " +
                    "originals. Only read-only files that belong to your user are linked.");
            foreach (var path in layout.LeftOut)
                text.Line(
                    $"Not exported, although the model may need it: {path}. To get it, run `weightswarm restore " +
                    $"{ShellQuoting.Quote(model.Model.InfoHashV2)} DIR --files {ShellQuoting.Quote(path)}`");
            text.Line(formatUsage(revision.Length == 0 ? layout.Name : $"{layout.Name}, revision {revision}"));
        });
    }
}
