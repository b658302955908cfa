using System.CommandLine;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>add PATH</c>: hashes a model, catalogues it unless it is catalogued already, and seeds it where it lies.
/// <c>add ORG/MODEL</c> is <see cref="AddFromHub"/>.
/// </summary>
internal static class AddCommand
{
    /// <param name="Path">Absolute.</param>
    /// <param name="Name">ORG/MODEL; empty: as the folder says.</param>
    /// <param name="Licence">As people write it; empty: as the model card says.</param>
    /// <param name="Revision">Empty: as the folder says, or derived from the content.</param>
    /// <param name="Copies">0: the network's.</param>
    /// <param name="Force">Preserve weight files that are structurally broken, too.</param>
    /// <param name="Origin">URL under which the files lie by their paths; empty: none.</param>
    internal sealed record Options(
        string Path, string Name, string Licence, string Revision, uint Copies, bool Force, string Origin)
    {
        public string[] Include { get; init; } = [];

        public string[] Exclude { get; init; } = [];

        /// <summary>Models of a hub, as they were typed, which then are meant in place of the path.</summary>
        public string[] Models { get; init; } = [];

        /// <summary>Address of the hub; empty: the usual one.</summary>
        public string Hub { get; init; } = "";

        /// <summary>Patterns of the hub's files that are wanted; none: all.</summary>
        public string[] Files { get; init; } = [];

        /// <summary>Add the models, too, without which these do not run, if nobody keeps them.</summary>
        public bool WithNeeded { get; init; }

        /// <summary>Show what would be published, and publish nothing.</summary>
        public bool DryRun { get; init; }

        /// <summary>Ask nothing.</summary>
        public bool Yes { get; init; }
    }

    public static Command Create(CommandLine commandLine)
    {
        var path = new Argument<string[]>("MODEL")
        {
            Description = "ORG/MODEL[@REVISION], which is fetched from a hub, or several; or a PATH: the folder with "
                + "the model's files, which are only read, one file, or a hub's cache; or a magnet link or .torrent",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var from = Text("--from", "FILE", "Models of a hub, one on each line; '#' begins a remark");
        var name = Text("--name", "ORG/MODEL", "Its name (default: as the folder says)");
        var licence = Text(
            "--licence", "SPDX", "Its licence, such as Apache-2.0 or LicenseRef-Llama (default: the model card's)");
        licence.Aliases.Add("--license");
        var revision = Text("--revision", "R", "Which revision it is (default: as the folder says, or by its content)");
        var copies = CommonOptions.Copies("How many copies are wanted, 1 to 64 (default: as the network's rules say)");
        var force = new Option<bool>("--force") { Description = "Preserve it even if a weight file is broken" };
        var origin = Text(
            "--origin", "URL",
            "Where the files lie on the web by their paths, such as https://huggingface.co/ORG/MODEL/resolve/COMMIT/; "
                + "nodes fetch from there while too few have them");
        var include = Globs("--include", "Take files that would be left out, such as .env; may be repeated");
        var exclude = Globs("--exclude", "Leave more files out; may be repeated");
        var hub = Text("--hub", "URL", "Which hub to fetch from (default: HF_ENDPOINT, or https://huggingface.co)");
        var files = Globs("--files", "Fetch only these files from the hub, such as '*Q4_K_M*'; may be repeated");
        var withNeeded = new Option<bool>("--with-needed")
        {
            Description = "Also add, from the hub, the models that it needs to run and that nobody keeps",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Show what would be published, and stop" };
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask before it is published" };
        var command = new Command(
            "add", "Have a model preserved; it is listed in the network, and shared from where it lies")
        {
            path, from, name, licence, revision, copies, force, hub, files, origin, include, exclude, withNeeded,
            dryRun, yes,
        };
        commandLine.Bind(command, parsed =>
        {
            var models = AddFromHub.WithList(parsed.GetValue(path) ?? [], parsed.GetValue(from) ?? "");
            return new Options(
                Path.GetFullPath(models[0]), parsed.GetValue(name) ?? "", parsed.GetValue(licence) ?? "",
                parsed.GetValue(revision) ?? "", parsed.GetValue(copies), parsed.GetValue(force),
                parsed.GetValue(origin) ?? "")
            {
                Include = parsed.GetValue(include) ?? [],
                Exclude = parsed.GetValue(exclude) ?? [],
                Models = AddFromHub.Among(
                    models, parsed.GetValue(name) ?? "", parsed.GetValue(hub) is { Length: > 0 }),
                Hub = parsed.GetValue(hub) ?? "",
                Files = parsed.GetValue(files) ?? [],
                WithNeeded = parsed.GetValue(withNeeded),
                DryRun = parsed.GetValue(dryRun),
                Yes = parsed.GetValue(yes),
            };
        }, RunAsync);
        return command;
    }

    public static async Task<ExitCode> RunAsync(Options options, Session session)
    {
        if (options.Models.Length > 0) return await AddFromHub.RunAsync(options, session);
        if (options.Hub.Length > 0 && !options.WithNeeded || options.Files.Length > 0)
            throw new CliException(
                ExitCode.Usage, "usage", $"--hub and --files are for a model of a hub, and '{options.Path}' is a path");
        using var daemon = await session.ConnectAsync();
        var asks = Asks(options, session);
        // A daemon that is older than this program knows neither a preview nor patterns: it would publish everything.
        var needsPreview = options.DryRun || asks || options.WithNeeded || options.Name.Length == 0
            || options.Include.Length + options.Exclude.Length > 0;
        if (!needsPreview) return AddReport.Print(session, [await AddAsync(daemon, session, options, options.Path)]);
        var preview = await daemon.Client.PreviewAsync(Request(options, options.Path), daemon.Streaming());
        var needed = await NeededAsync(daemon, session, options, preview);
        var shown = preview.Clone();
        if (options.WithNeeded) shown.Models.AddRange(needed);
        if (options.DryRun) return PreviewReport.Print(session, shown);
        if (asks && shown.Models.Any(model => !model.Held && model.Problem is null)) Confirm(session, shown);
        var withNeeded = options.WithNeeded || asks && NeededModels.AreWanted(session, needed);
        var results = new List<AddResult>();
        var worst = ExitCode.Ok;
        foreach (var model in preview.Models)
        {
            try
            {
                if (model.Problem is { } problem)
                    throw new CliException((ExitCode)problem.ExitCode, problem.Code, problem.Message);
                results.Add(await AddAsync(daemon, session, options, model.Path));
            }
            catch (Exception e) when (preview.Models.Count > 1 && ErrorOf(e) is { ExitCode: not ExitCode.Interrupted })
            {
                // One that cannot be added is no reason to leave the others out.
                var error = ErrorOf(e)!;
                session.Say(PreviewReport.Of(model.Path, error.Message));
                if (worst == ExitCode.Ok) worst = error.ExitCode;
            }
        }
        if (withNeeded && needed.Count > 0)
        {
            var requests = needed.Select(model => AddFromHub.NeededBy(options, model.Name, session)).ToList();
            var fetched = await AddFromHub.FetchAsync(daemon, session, requests, results);
            return worst == ExitCode.Ok ? fetched : worst;
        }
        AddReport.Print(session, results);
        return worst;
    }

    /// <summary>Whether somebody is there who can answer.</summary>
    public static bool Asks(Options options, Session session) => session.CanAsk && !options.Yes;

    /// <summary>What else would have to be added; none where nobody wants to know.</summary>
    public static async Task<IReadOnlyList<PreviewInfo>> NeededAsync(
        DaemonConnection daemon, Session session, Options options, PreviewReply preview) =>
        options.WithNeeded || Asks(options, session) && !options.DryRun
            ? await NeededModels.FindAsync(
                daemon, session, preview, model => AddFromHub.NeededBy(options, model, session))
            : [];

    private static CliException? ErrorOf(Exception e) =>
        e as CliException ?? (e is RpcException failed ? DaemonErrors.From(failed) : null);

    /// <summary>Shows what would be published, and asks once.</summary>
    /// <exception cref="CliException">The answer is not yes.</exception>
    public static void Confirm(Session session, PreviewReply preview)
    {
        PreviewReport.Write(session.Terminal.Aside(), preview);
        session.Say(PreviewReport.DescribeAudience(preview.PrivateNetwork));
        if (!IsYes(session, "Publish it?"))
            throw new CliException(ExitCode.Failure, "not-confirmed", "nothing was published");
    }

    /// <summary>Asks a question on the terminal.</summary>
    public static bool IsYes(Session session, string question)
    {
        session.Terminal.Error.Write(question + " [y/N] ");
        session.Terminal.Error.Flush();
        return (session.Terminal.In.ReadLine()?.Trim() ?? "").ToLowerInvariant() is "y" or "yes";
    }

    private static Task<AddResult> AddAsync(DaemonConnection daemon, Session session, Options options, string path) =>
        FollowAsync(session, () => daemon.Client.Add(Request(options, path), daemon.Streaming()));

    /// <summary>Shows the progress of a model that is being added, and answers with what became of it.</summary>
    public static Task<AddResult> FollowAsync(Session session, Func<AsyncServerStreamingCall<AddEvent>> begin)
    {
        session.AfterInterrupt = "to go on, run the same command again";
        return ProgressDisplay.ShowAsync(session.Terminal, async report =>
        {
            using var call = begin();
            AddResult? result = null;
            await foreach (var step in call.ResponseStream.ReadAllAsync())
            {
                if (step.KindCase == AddEvent.KindOneofCase.Result) result = step.Result;
                if (step.Progress is { } at)
                    report($"{at.Phase} {Path.GetFileName(at.File)}", at.BytesDone, at.BytesTotal);
            }
            return result ?? throw DaemonErrors.NoResult("add");
        });
    }

    private static AddRequest Request(Options options, string path) => new()
    {
        Path = path,
        Name = options.Name,
        Licence = options.Licence,
        Revision = options.Revision,
        Copies = options.Copies,
        Force = options.Force,
        Origin = options.Origin,
        Include = { options.Include },
        Exclude = { options.Exclude },
    };

    private static Option<string> Text(string name, string helpName, string description) => new(name)
    {
        Description = description,
        HelpName = helpName,
        DefaultValueFactory = _ => "",
    };

    private static Option<string[]> Globs(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "GLOB",
        Arity = ArgumentArity.OneOrMore,
    };
}
