using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Exporting;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>export MODEL --to TOOL</c>: links or copies a model into another program's folder.</summary>
internal static class ExportCommand
{
    private const string HubCache = "hf-cache";

    private static readonly Dictionary<string, ExportTargetTool> _targets = new()
    {
        // If Hugging Face reports that a model does not exist, its clients do not fall back to the cache.
        [HubCache] = new(KnownToolCaches.HuggingFace, ExportFileSelector.ForHubCache, name =>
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

    private static CommandGuide Guide => new(
        "docs/use-models.md",
        [
            new("sudo weightswarm export Qwen/Qwen3-8B-GGUF:Q4_K_M --to ollama",
                "Make one quantisation available in Ollama"),
            new("sudo weightswarm export Qwen/Qwen3-8B --to hf-cache",
                "Make a model available to transformers and vLLM"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var folder = Syntax.OptionalArgument(
            "DIR", "Model folder of the program named by --to (default: its standard location)");
        var to = new Option<string>("--to")
        {
            Description = "Target program: ollama, lmstudio, or hf-cache for transformers, vLLM, llama.cpp and other " +
                "Hugging Face clients",
            HelpName = "TOOL",
            Required = true,
        };
        to.AcceptOnlyFromAmong([.. _targets.Keys]);
        var files = CommonOptions.Files();
        var copy = Syntax.Flag(
            "--copy", "Copy files instead of linking them (required if DIR is on another file system)");
        var command = new GuidedCommand(
            "export", "Link a model into Ollama, LM Studio or the Hugging Face cache", Guide)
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
        options = options with { Folder = folder };
        var model = await LocateAsync(options, daemon);
        var layout = target.Layout(model, options.Files);
        foreach (var warning in model.Model.Warnings) session.PrintHint($"Warning: {warning}.");
        session.AfterInterrupt = "run the same command again to resume";
        var result = await WriteAsync(options, model, layout, daemon, session);
        var output = new ExportOutput
        {
            Model = model.Model,
            To = options.To,
            Folder = folder,
            Name = layout.Name,
            Revision = result.Revision,
            Files = layout.Files.Length,
            Bytes = layout.Files.Aggregate(0UL, (sum, file) => sum + file.Source.Bytes),
            Linked = result.Linked,
            Copied = result.Copied,
            Kept = result.Kept,
            LeftOut = { layout.LeftOut },
            Notes = { result.Notes },
        };
        if (layout.Download is { } download)
            await ExportDependenciesAsync(options, download, output, daemon, session);
        Print(session, output, result, target.FormatUsage);
        return ExitCode.Ok;
    }

    /// <summary>Exports dependencies and theirs. A failure is a warning, since the cache may have the model.</summary>
    private static async Task ExportDependenciesAsync(
        Options options, HubDownloadInfo download, ExportOutput output, DaemonConnection daemon, CliSession session)
    {
        HashSet<string> seen = [options.Model];
        var pending = new Queue<string>(download.Needed);
        while (pending.TryDequeue(out var name))
        {
            if (!seen.Add(name)) continue;
            try
            {
                var model = await LocateAsync(options with { Model = name, Files = [] }, daemon);
                foreach (var needed in model.Download.Needed) pending.Enqueue(needed);
                // The catalogue records a dependency on gpt2 with that model's organisation.
                var layout = HubCacheLayoutBuilder.AddLegacyName(ExportFileSelector.ForHubCache(model, []));
                foreach (var warning in model.Model.Warnings) Warn($"{name}: {warning}");
                var result = await WriteAsync(options, model, layout, daemon, session);
                output.Notes.AddRange(result.Notes);
                output.Dependencies.Add(name);
            }
            catch (Exception e)
                when (!session.Cancellation.IsCancellationRequested && DaemonErrorMapper.TryFrom(e) is { } error)
            {
                output.MissingDependencies.Add(name);
                var (quoted, add) = (ShellQuoting.Quote(name), ChosenHubs.FormatAddCommand(name, download.Hub));
                var remedy = error.Code switch
                {
                    ErrorCode.NoSuchModel => $"it is not in the network; run `{add}` first",
                    ErrorCode.NotHere => $"this node does not have all of it; run `weightswarm pin {quoted}` first",
                    _ => error.Message,
                };
                Warn($"{output.Name} needs {name} in order to load, but that was not exported: {remedy}");
            }
        }

        void Warn(string message)
        {
            output.Model.Warnings.Add(message);
            session.PrintHint($"Warning: {message}.");
        }
    }

    private static async Task<LocateReply> LocateAsync(Options options, DaemonConnection daemon)
    {
        var request = new LocateRequest { Model = options.Model, AsDownload = options.To == HubCache };
        request.Files.AddRange(options.Files);
        // No timeout: under a rate limit, the files of an attached commit can take minutes.
        return await daemon.Client.LocateAsync(request, daemon.Streaming());
    }

    private static async Task<ExportResult> WriteAsync(
        Options options, LocateReply model, ToolCacheLayout layout, DaemonConnection daemon, CliSession session)
    {
        try
        {
            var daemonUser = FileOwner.GetUserId(daemon.SocketPath);
            return await ProgressDisplay.ShowAsync(session.Terminal, report => Task.Run(
                () => Write(layout, options.Folder!, options.Copy, daemonUser, report, session)));
        }
        catch (CommandException e) when (e.Code == ErrorCode.Corrupt)
        {
            throw new CommandException(e, $"{e.Message}; {await ReportDamageAsync(daemon, model.Model)}");
        }
    }

    private static string GetDefaultFolder(string tool, CliSession session)
    {
        var environment = session.CallerEnvironment;
        return KnownToolCaches.FindActive(tool, environment, environment("HOME") ?? "")
            ?? throw new CommandException(
                ErrorCode.NoHome,
                $"cannot find the model folder of {tool} because HOME is not set: specify the folder");
    }

    private static ExportResult Write(
        ToolCacheLayout layout, string folder, bool copy, uint daemon, ProgressDisplay.ProgressCallback report,
        CliSession session)
    {
        using var tree = new ExportFolderTree(session.SudoUser?.Id ?? 0);
        var exporter = new FileExporter(daemon, copy, tree, new ExportFileVerifier(report, session.Cancellation));
        var cache = new ExportFolder(folder, tree);
        var writer = new ToolCacheWriter(cache, exporter);
        return layout.Download is null ? writer.Write(layout, session.Cancellation)
            : new HubCacheWriter(cache, writer).Write(layout, session.Cancellation);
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
        CliSession session, ExportOutput output, ExportResult counts, Func<string, string> formatUsage)
    {
        var (name, revision) = (output.Name, output.Revision);
        session.Print(output, text =>
        {
            var how = counts.Copied > 0
                ? $"{counts.Copied} copied" + (counts.Linked > 0 ? $" and {counts.Linked} linked" : "")
                : counts.Linked > 0 ? "linked, using no extra disk space" : "all already present";
            text.Line($"{output.Model.Name} is in {output.Folder}: {Plural.Format(output.Files, "file")}, "
                + $"{ByteSize.FormatCompact(output.Bytes)}, {how}");
            if (counts.UserFilesCopied > 0)
                text.Line(
                    "Large files that you added were copied, because editing a hard link would change the " +
                    "originals. Only read-only files that belong to your user are linked.");
            foreach (var path in output.LeftOut)
                text.Line(
                    $"Not exported, although the model may need it: {path}. To get it, run `weightswarm restore " +
                    $"{ShellQuoting.Quote(output.Model.InfoHashV2)} DIR{FilePatterns.FormatOptions([path])}`");
            foreach (var needed in output.Dependencies) text.Line($"Also exported {needed}, which it needs");
            foreach (var note in output.Notes) text.Line(note);
            text.Line(formatUsage(revision.Length == 0 ? name : $"{name}, revision {revision}"));
        });
    }
}
