using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Adding;
using WeightSwarm.Control.Replies;
using WeightSwarm.Import.Follow;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>follow</c> and <c>unfollow</c>, and the single round of <c>add 'ORG/*'</c>.</summary>
internal static class FollowCommand
{
    /// <summary>The options that <c>add</c> accepts too.</summary>
    internal sealed class Limits
    {
        public Option<ulong> Budget { get; } =
            Syntax.Size("--budget", "Add at most this much in total, such as 5TB; 0 is unlimited");

        public Option<ulong> MaxSize { get; } = Syntax.Size("--max-size", "Skip larger models");

        public Option<uint> MinLikes { get; } =
            Syntax.Value<uint>("--min-likes", "N", "Skip models until they have this many likes");

        public FollowOptions Read(ParseResult parsed)
        {
            var options = new FollowOptions();
            if (parsed.GetResult(Budget) is not null) options.BudgetBytes = parsed.GetValue(Budget);
            if (parsed.GetResult(MaxSize) is not null) options.MaxModelBytes = parsed.GetValue(MaxSize);
            if (parsed.GetResult(MinLikes) is not null) options.MinLikes = parsed.GetValue(MinLikes);
            return options;
        }
    }

    private static CommandGuide Guide => new(
        "docs/add-models.md",
        [
            new("weightswarm follow allenai --budget 5TB --dry-run", "See what following a lab would publish"),
            new("weightswarm follow allenai --budget 5TB", "Preserve the lab's past and future releases"),
            new("weightswarm unfollow allenai", "Remove the rule, but keep its models"),
        ])
    {
        Note = "A rule publishes models without asking again, and publishing is permanent.",
    };

    public static Command Create(CommandLine commandLine)
    {
        var source = Syntax.OptionalArgument(
            "SOURCE", "ORG, 'ORG/GLOB' or a collection's URL on Hugging Face, or the URL of another network's " +
            "published catalogue; omit it to list the rules");
        var limits = new Limits();
        var licence = Syntax.Repeated(
            "--licence", "GLOB", "Accept only these licences, such as 'llama*'; may be repeated; 'default' means the " +
            "permissive ones, such as MIT and Apache-2.0");
        licence.CompletionSources.Add("default");
        var exclude = Syntax.Repeated("--exclude", "GLOB", "Skip matching names, such as '*-GGUF'; may be repeated");
        var (copies, hub, dryRun, yes) = AddCommand.CreateSharedOptions();
        var now = Syntax.Flag("--now", "Check all rules now, and retry failed models");
        var command = new GuidedCommand("follow", "Preserve a lab's or a network's models, now and later", Guide)
        {
            source, limits.Budget, limits.MaxSize, limits.MinLikes, licence, exclude, copies, hub, now, dryRun, yes,
        };
        return commandLine.Bind(command, (parsed, session) =>
        {
            var options = limits.Read(parsed);
            options.Copies = parsed.GetValue(copies);
            options.Licences.AddRange(parsed.GetValue(licence) ?? []);
            options.Exclude.AddRange(parsed.GetValue(exclude) ?? []);
            var request = new FollowRequest { Options = options, DryRun = parsed.GetValue(dryRun) };
            if (parsed.GetValue(source) is { } name)
                return RunAsync(session, request, name, parsed.GetValue(hub) ?? "", parsed.GetValue(yes));
            if (options.CalculateSize() > 0 || request.DryRun || parsed.GetValue(hub) is { Length: > 0 })
                throw CommandException.Usage(
                    "these options apply to one rule: name it, as in `weightswarm follow ORG`");
            return ListAsync(session, parsed.GetValue(now));
        });
    }

    public static Command CreateUnfollow(CommandLine commandLine)
    {
        var source = Syntax.Argument("SOURCE", "A rule, as listed by 'weightswarm follow'");
        return commandLine.BindCall(
            new Command("unfollow", "Remove a follow rule; its models stay in the catalogue") { source },
            (daemon, parsed) =>
                daemon.Client.UnfollowAsync(new() { Source = parsed.GetRequiredValue(source) }, daemon.Unary()),
            (text, reply) =>
            {
                text.Line("Removed the rule. Its models stay in the catalogue.");
                text.Notes(reply.Notes);
            });
    }

    /// <summary>Adds the current models of a pattern or collection.</summary>
    public static Task<ExitCode> AddOnceAsync(AddCommand.Options add, CliSession session)
    {
        var (given, request) = (add.Request, new FollowRequest(add.Group) { Once = true, DryRun = add.DryRun });
        if (add.Models.Length > 1 || add.Files.Length > 0 || add.WithNeeded || given.Force
            || given.Include.Count + given.Revision.Length + given.Origin.Length > 0)
            throw CommandException.Usage(
                "add a pattern or collection by itself, without --files, --include, --revision, --origin, --force " +
                "or --with-needed");
        request.Options.MergeFrom(
            new FollowOptions { Copies = given.Copies, Licences = { given.Licence }, Exclude = { given.Exclude } });
        return RunAsync(session, request, add.Models[0], add.Hub, add.Yes);
    }

    /// <summary>Saves a rule with a budget once the user has confirmed its preview, and prints no result.</summary>
    /// <exception cref="CommandException">The source cannot be followed, or the user declined.</exception>
    public static async Task PreviewAndFollowAsync(CliSession session, string source, ulong budgetBytes)
    {
        var request = new FollowRequest
        {
            Source = HubAddRunner.CreateSource(source, hub: "", session),
            Options = new FollowOptions { BudgetBytes = budgetBytes },
        };
        using var daemon = await session.ConnectAsync();
        await ConfirmAsync(daemon, session, request);
        await SendAsync(daemon, session, request);
    }

    private static async Task<ExitCode> ListAsync(CliSession session, bool now)
    {
        var reply = await session.CallAsync(
            daemon => daemon.Client.FollowRulesAsync(new() { Now = now }, now ? daemon.Streaming() : daemon.Unary()));
        session.Print(reply, text => FollowReport.Write(text, reply));
        return now && reply.Rules.Any(rule => rule.Problem.Length > 0) ? ExitCode.Incomplete : ExitCode.Ok;
    }

    private static async Task<ExitCode> RunAsync(
        CliSession session, FollowRequest request, string source, string hub, bool yes)
    {
        request.Source = HubAddRunner.CreateSource(source, hub, session);
        using var daemon = await session.ConnectAsync();
        var asks = !request.DryRun && !yes && session.CanAsk;
        if (asks) await ConfirmAsync(daemon, session, request);
        if (!request.DryRun)
            session.AfterInterrupt = "the daemon may still be adding models: `weightswarm follow` shows them, and " +
                $"`weightswarm unfollow {ShellQuoting.Quote(source)}` stops it";
        var reply = await SendAsync(daemon, session, request);
        // The confirmation has just listed them.
        if (asks && !request.Once) reply.Rules[0].Models.Clear();
        session.Print(reply, text => FollowReport.Write(text, reply));
        return request is { Once: true, DryRun: false } && reply.Rules.SelectMany(rule => rule.Models).Any(
            model => model.GetState() == FollowStatus.Queued || model.GetCode() is FollowCode.Failed
                or FollowCode.Cancelled or FollowCode.NoRoom or FollowCode.CuratorBudget)
            ? ExitCode.Incomplete : ExitCode.Ok;
    }

    /// <summary>Shows the preview, and throws <see cref="CommandException"/> unless the user confirms it.</summary>
    private static async Task ConfirmAsync(DaemonConnection daemon, CliSession session, FollowRequest request)
    {
        var preview = await SendAsync(daemon, session, new FollowRequest(request) { DryRun = true });
        FollowReport.Write(session.Terminal.CreateErrorOutput(), preview);
        session.PrintMessage(PrePublishNotices.DescribeAudience(preview.Preview.PrivateNetwork));
        if (!session.Confirm(request.Once ? "Publish them?" : "Follow and publish?"))
            throw new CommandException(ErrorCode.NotConfirmed, "nothing was published");
    }

    private static Task<FollowReply> SendAsync(DaemonConnection daemon, CliSession session, FollowRequest request) =>
        ProgressDisplay.ShowAsync(session.Terminal, async report =>
        {
            using var call = daemon.Client.Follow(request, daemon.Streaming());
            await foreach (var step in call.ResponseStream.ReadAllAsync())
            {
                if (step.Result is { } result) return result;
                report(step.Progress, 0, 0);
            }
            throw DaemonErrorMapper.NoResult(session.CommandName);
        });
}
