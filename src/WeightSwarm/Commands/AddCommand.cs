using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Follow;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>The options of <c>add</c>. <see cref="AddRunner"/> has its steps.</summary>
internal static class AddCommand
{
    /// <param name="Request">The options that the daemon applies; each model's request is a copy of it.</param>
    internal sealed record Options(AddRequest Request)
    {
        /// <summary>Hugging Face model names as typed. If there are any, the local path is ignored.</summary>
        public string[] Models { get; init; } = [];

        /// <summary>URL of Hugging Face or a compatible server; empty for the default.</summary>
        public string Hub { get; init; } = "";

        /// <summary>Patterns that select the files to download; empty for all files.</summary>
        public string[] Files { get; init; } = [];

        /// <summary>Whether to also add this model's dependencies that the network does not have.</summary>
        public bool WithNeeded { get; init; }

        /// <summary>The options that apply only to a pattern or a collection.</summary>
        public FollowRequest Group { get; init; } = new() { Options = new() };

        /// <summary>Whether <see cref="Models"/> come from the nodes of any network, instead of a hub.</summary>
        public bool Anywhere { get; init; }

        public bool DryRun { get; init; }

        public bool Yes { get; init; }
    }

    private static CommandGuide Guide => new(
        "docs/add-models.md",
        [
            new("weightswarm add Qwen/Qwen3-8B", "Preserve a model from Hugging Face"),
            new("weightswarm add Qwen/Qwen3-8B-GGUF:Q4_K_M", "Preserve only one quantisation"),
            new("weightswarm add 'Qwen/Qwen3-*' --max-size 20GB --dry-run", "See what a pattern would publish"),
            new("sudo weightswarm add ~/my-model --name me/my-model --licence MIT", "Share a folder from where it is"),
        ])
    {
        Note = "Adding a model publishes it, and publishing is permanent: other nodes copy the model, and you cannot " +
            "take their copies back. Unless your network is private, anyone can download it.",
    };

    public static Command Create(CommandLine commandLine)
    {
        var path = new Argument<string[]>("MODEL")
        {
            Description = "One or more ORG/MODEL[@REVISION][:QUANT] on Hugging Face. Or a pattern such as 'ORG/*' or " +
                "a collection's URL, with --licence and --exclude as for 'follow'. Or the PATH of a model folder, a " +
                "single file or a Hugging Face cache, which is never modified. Or a magnet link or .torrent file",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var from = Syntax.TextOrEmpty(
            "--from", "FILE", "Read up to 10,000 Hugging Face models from FILE, one per line; '#' starts a comment");
        var name = Syntax.TextOrEmpty(
            "--name", "ORG/MODEL", "Model name, also for a torrent (default: inferred from the folder)");
        var licence = Syntax.TextOrEmpty(
            "--licence", "SPDX", "Licence, such as Apache-2.0 or LicenseRef-Llama (default: from the model card)");
        var revision = Syntax.TextOrEmpty(
            "--revision", "R", "Model revision (default: inferred from the folder, or a hash of the files)");
        var (copies, hub, dryRun, yes) = CreateSharedOptions();
        var force = Syntax.Flag(
            "--force",
            "Add the model even if a file is broken or fails its checksum, or there are no weights. Also accept a " +
            "repository that has a new owner");
        var origin = Syntax.TextOrEmpty(
            "--origin", "URL",
            "Base URL of the files, such as https://huggingface.co/ORG/MODEL/resolve/COMMIT/; nodes download from it " +
            "while too few nodes have them. A hub's URL also states that the commit was public");
        var include = Syntax.Repeated(
            "--include", "GLOB", "Include skipped files, such as .env, or links to outside the model; may be repeated");
        var exclude = Syntax.Repeated(
            "--exclude", "GLOB", "Exclude matching files, such as original/; may be repeated");
        var files = Syntax.Repeated(
            "--files", "GLOB", "Download only matching files, such as '*Q4_K_M*'; may be repeated");
        var withNeeded = Syntax.Flag(
            "--with-needed", "Also add, from Hugging Face, any required models that the network does not have");
        var limits = new FollowCommand.Limits();
        var gated = Syntax.Flag(
            "--gated", "Also publish the gated models that your token can read; also applies to --with-needed");
        var anywhere = StandaloneSession.CreateAnywhereOption(
            "Get ORG/MODEL@COMMIT from any public node instead of Hugging Face");
        var command = new GuidedCommand("add", "Add a model from Hugging Face, a folder or a torrent", Guide)
        {
            path, licence, revision, copies, force, dryRun, yes,
        };
        command.AddGroup("Options for Hugging Face", from, hub, files, anywhere);
        command.AddGroup("Options for a pattern or collection", limits.Budget, limits.MaxSize, limits.MinLikes, gated);
        command.AddGroup("Options for a folder", name, origin);
        command.AddGroup("Options for Hugging Face or a folder", include, exclude, withNeeded);
        command.Validators.Add(result =>
        {
            bool IsGiven(Option option) => result.GetResult(option) is { Implicit: false };
            Option[] others = [name, revision, hub, origin, exclude, withNeeded];
            if (IsGiven(anywhere) && others.FirstOrDefault(IsGiven) is { } other)
                result.AddError($"--anywhere cannot be used with {other.Name}");
        });
        return commandLine.Bind(command, parsed =>
        {
            var models = HubAddRunner.MergeListFile(parsed.GetValue(path) ?? [], parsed.GetValue(from) ?? "");
            var request = new AddRequest
            {
                Path = Path.GetFullPath(models[0]),
                Name = parsed.GetValue(name) ?? "",
                Licence = parsed.GetValue(licence) ?? "",
                Revision = parsed.GetValue(revision) ?? "",
                Copies = parsed.GetValue(copies),
                Force = parsed.GetValue(force),
                Origin = parsed.GetValue(origin) ?? "",
                Include = { parsed.GetValue(include) ?? [] },
                Exclude = { parsed.GetValue(exclude) ?? [] },
            };
            return new Options(request)
            {
                Anywhere = parsed.GetValue(anywhere),
                Models = parsed.GetValue(anywhere) ? models : HubAddRunner.SelectRemoteModels(
                    models, request.Name, parsed.GetValue(hub) is { Length: > 0 }),
                Hub = parsed.GetValue(hub) ?? "",
                Files = parsed.GetValue(files) ?? [],
                WithNeeded = parsed.GetValue(withNeeded),
                Group = new() { Options = limits.Read(parsed), Gated = parsed.GetValue(gated) },
                DryRun = parsed.GetValue(dryRun),
                Yes = parsed.GetValue(yes),
            };
        }, (options, session) => RunAsync(options, session, commandLine.Machine));
    }

    /// <summary>Creates the options that <c>follow</c> has too.</summary>
    public static (Option<uint> Copies, Option<string> Hub, Option<bool> DryRun, Option<bool> Yes)
        CreateSharedOptions() => (
        CommonOptions.Copies("Number of copies to keep, 1 to 64 (default: from the network rules)"),
        Syntax.TextOrEmpty(
            "--hub", "URL", "Hugging Face server or mirror to use (default: HF_ENDPOINT, or https://huggingface.co)"),
        new("--dry-run") { Description = "Show what would be published without publishing it" },
        new("--yes", "-y") { Description = "Publish without asking for confirmation" });

    private static async Task<ExitCode> RunAsync(Options options, CliSession session, HostMachine machine)
    {
        foreach (var model in options.Anywhere ? options.Models : [])
            await AnywhereSearch.RequireCommitAsync(
                model, CommonOptions.SelectFiles(model, options.Files),
                StandaloneSession.ReadOptions(session.Terminal), session);
        if (!options.Anywhere && options.Models.Any(model => FollowSource.IsGroup(model, options.Hub)))
            return await FollowCommand.AddOnceAsync(options, session);
        if (options.Group.Options.CalculateSize() > 0)
            throw CommandException.Usage(
                "--budget, --max-size and --min-likes apply only to 'ORG/GLOB' or a collection's URL");
        if (options.Group.Gated && !options.WithNeeded)
            throw CommandException.Usage("--gated applies only to 'ORG/GLOB', a collection's URL or --with-needed");
        if (PublicOriginRunner.Applies(options)) return await PublicOriginRunner.RunAsync(options, session);
        if (options.Models.Length > 0) return await AddRunner.RunAsync(options, session);
        if ((options.Hub.Length > 0 && !options.WithNeeded) || options.Files.Length > 0)
            throw CommandException.Usage(
                $"--hub and --files apply only to Hugging Face models, but '{options.Request.Path}' is a path");
        Task<ExitCode> RunOnceAsync() =>
            ExistingPathCheck.RunAsync(options.Request.Path, machine, AddRunner.RunAsync(options, session));
        // A dry run changes nothing, not even the sandbox.
        if (options.DryRun) return await RunOnceAsync();
        var check = new UnreadableModelCheck(session, asksUser: ShouldConfirm(options, session));
        Task CheckAsync() =>
            check.RunAsync(new AddRequest(options.Request) { Path = machine.ResolvePath(options.Request.Path) });
        return await new FolderAccessGranter(session, machine, options.Yes)
            .ReadAsync(options.Request.Path, () => CreateFilter(options.Request), CheckAsync, RunOnceAsync);
    }

    private static ModelFileFilter CreateFilter(AddRequest request)
    {
        try
        {
            return new ModelFileFilter([.. request.Include], [.. request.Exclude]);
        }
        catch (ArgumentException e)
        {
            throw CommandException.Usage($"--include or --exclude is invalid: {e.Message}");
        }
    }

    public static bool ShouldConfirm(Options options, CliSession session) => session.CanAsk && !options.Yes;

    public static Task<AddResult> FollowAsync(CliSession session, Func<AsyncServerStreamingCall<AddEvent>> start)
    {
        session.AfterInterrupt = "run the same command again to resume";
        return ProgressDisplay.ShowAsync(session.Terminal, async report =>
        {
            using var call = start();
            AddResult? result = null;
            await foreach (var step in call.ResponseStream.ReadAllAsync())
            {
                if (step.KindCase == AddEvent.KindOneofCase.Result) result = step.Result;
                if (step.Progress is { } at)
                    report($"{at.Phase} {Path.GetFileName(at.File)}", at.BytesDone, at.BytesTotal);
            }
            return result ?? throw DaemonErrorMapper.NoResult("add");
        });
    }
}
