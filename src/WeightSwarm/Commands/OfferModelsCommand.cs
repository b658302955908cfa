using System.Collections.Immutable;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>network offer</c>: submits models that this node holds but the catalogue does not list.</summary>
internal static class OfferModelsCommand
{
    private static readonly TimeSpan _syncTimeout = TimeSpan.FromSeconds(10), _poll = TimeSpan.FromMilliseconds(500);

    public static Command Create(CommandLine commandLine)
    {
        var models = new Argument<string[]>("MODEL")
        {
            Description = "Models to offer to the catalogue; omit to list the candidates and, on a terminal, choose " +
                "among them. The founder can name withdrawn models, even without their files",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var (all, includePrivate) = CreateAllOptions("--all");
        var since = Syntax.Duration(
            "--withdrawn-since", "Undo every withdrawal of the last DURATION, such as 7d (requires the founder's key)");
        var command = new Command("offer", "Submit this node's models to the catalogue, or undo withdrawals")
        {
            models, all, includePrivate, since,
        };
        return commandLine.Bind(command, Read, RunAsync);

        OfferSelection? Read(ParseResult parsed)
        {
            var selection = ReadSelection(parsed, parsed.GetValue(models), all, includePrivate);
            if (parsed.GetValue(since) == 0) return selection;
            selection ??= new OfferSelection();
            selection.WithdrawnWithinSeconds = parsed.GetValue(since);
            return selection;
        }
    }

    public static (Option<bool> All, Option<bool> IncludePrivate) CreateAllOptions(string name)
    {
        var all = Syntax.Flag(
            name, "Offer all of this node's models to the catalogue, except withdrawn ones and those from a " +
            "private network");
        var includePrivate = Syntax.Flag(
            "--include-private", $"With {name}, also offer the models that come from a private network");
        includePrivate.Validators.Add(result =>
        {
            if (!result.Implicit && !result.GetValue(all)) result.AddError($"--include-private requires {name}");
        });
        return (all, includePrivate);
    }

    /// <summary>Returns the models selected on the command line for submission; null if none.</summary>
    public static OfferSelection? ReadSelection(
        ParseResult parsed, string[]? models, Option<bool> all, Option<bool> includePrivate) =>
        models is null or [] && !parsed.GetValue(all) ? null : new OfferSelection
        {
            Models = { models ?? [] },
            All = parsed.GetValue(all),
            IncludePrivate = parsed.GetValue(includePrivate),
        };

    /// <summary>
    /// After joining or creating a network, asks which local models to offer to its catalogue. If it cannot ask, prints
    /// how to offer them later.
    /// </summary>
    public static async Task FollowUpAsync(DaemonConnection daemon, CliSession session, bool mayAsk)
    {
        if (session.Json) return;
        session.AfterInterrupt =
            "this node is now in the new network; run 'weightswarm network offer' to offer your models to the " +
            "catalogue";
        var reply = mayAsk && session.CanAsk ? await AskAsync(daemon, session) : await ListAsync(daemon);
        if (reply.Models.Count == 0) return;
        if (reply.CaughtUp || reply.Models.Any(model => model.GetState() == OfferState.Offered))
            WriteSummary(
                session.Terminal.CreateErrorOutput(), reply, await GetNetworkAsync(daemon));
        else session.PrintHint("To offer this node's models to the catalogue: weightswarm network offer");
    }

    private static async Task<ExitCode> RunAsync(OfferSelection? selection, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var shouldAsk = selection is null && session.CanAsk;
        var reply = shouldAsk
            ? await AskAsync(daemon, session)
            : selection is null ? await ListAsync(daemon) : await OfferAsync(daemon, session, selection);
        var network = await GetNetworkAsync(daemon);
        return session.Print(reply, text =>
        {
            if (!shouldAsk && reply.Models.Count > 0) WriteTable(text, reply.Models);
            if (selection is { WithdrawnWithinSeconds: > 0 } && reply.Models.Count == 0)
                text.Line("No withdrawal from that period is left to undo.");
            else WriteSummary(text, reply, network);
        });
    }

    private static async Task<OffersReply> AskAsync(DaemonConnection daemon, CliSession session)
    {
        var reply = await WaitForCatalogueAsync(daemon, session);
        var network = await GetNetworkAsync(daemon);
        var choices = reply.Models.Where(m => m.GetState() == OfferState.NotOffered && m.SlicesHeld > 0)
            .ToImmutableArray();
        if (choices.IsEmpty || !network.CharterKnown) return reply;
        WriteTable(session.Terminal.CreateErrorOutput(), choices);
        session.PrintMessage(NetworkChangeMessages.DescribeAudience(network));
        var answer = ModelsToSharePrompt.ReadSelection(session, "Offer", choices.Length);
        var chosen = ModelsToSharePrompt.ParseSelection(answer, choices) ?? throw CommandException.Usage(
            $"'{answer}' is not a valid selection, so nothing was offered; run 'weightswarm network offer' to try " +
            "again");
        var restricted = (ulong)chosen.Count(model => model.Restriction.Length > 0);
        if (restricted > 0
            && !session.Confirm($"Really publish {Plural.Format(restricted, "private or withdrawn model")}?"))
            chosen = chosen.RemoveAll(model => model.Restriction.Length > 0);
        return await OfferAsync(
            daemon, session, new OfferSelection { Models = { chosen.Select(model => model.InfoHashV2) } });
    }

    private static async Task<OffersReply> OfferAsync(
        DaemonConnection daemon, CliSession session, OfferSelection selection)
    {
        session.BeginChange("weightswarm network offer");
        return await daemon.Client.OfferModelsAsync(selection, daemon.Streaming());
    }

    private static async Task<OffersReply> WaitForCatalogueAsync(DaemonConnection daemon, CliSession session)
    {
        var clock = session.Terminal.Clock;
        var started = clock.GetTimestamp();
        while (true)
        {
            var reply = await ListAsync(daemon);
            if (reply.CaughtUp || reply.Models.Count == 0 || clock.GetElapsedTime(started) > _syncTimeout) return reply;
            await Task.Delay(_poll, clock, session.Cancellation);
        }
    }

    private static async Task<OffersReply> ListAsync(DaemonConnection daemon) =>
        await daemon.Client.OfferModelsAsync(new OfferSelection(), daemon.Unary());

    private static async Task<NetworkInfo> GetNetworkAsync(DaemonConnection daemon) =>
        (await daemon.Client.ShowNetworkAsync(new ShowNetworkRequest(), daemon.Unary())).Network;

    private static void WriteTable(TextOutput text, IEnumerable<OfferInfo> models)
    {
        var table = new Table(">#", "MODEL", "?REVISION", ">SIZE", "HERE", "STATE");
        foreach (var (index, model) in models.Index())
            table.Add(
                $"{index + 1}", model.GetLabel(), DisplayFormatter.Abbreviate(model.Revision),
                ByteSize.FormatCompact(model.Bytes), model.SlicesHeld == model.Slices
                    ? "all" : $"{model.SlicesHeld} of {Plural.Format(model.Slices, "part")}",
                model.State.Replace('-', ' ') + (model.Restriction.Length > 0 ? $" (was {model.Restriction})" : ""));
        text.Table(table);
    }

    private static void WriteSummary(TextOutput text, OffersReply reply, NetworkInfo network)
    {
        var byState = reply.Models.ToLookup(model => model.GetState());
        if (reply.Models.Count == 0) text.Line("This node has no models to offer to the catalogue.");
        Write(OfferState.Catalogued, "now in the catalogue.");
        Write(OfferState.Offered, "offered to the catalogue. To check the status: weightswarm proposals");
        Write(OfferState.Refused, "refused by a curator. To ask again: weightswarm network offer MODEL");
        Write(OfferState.NotOffered, "not offered. To offer: weightswarm network offer MODEL, or --all");
        if (byState[OfferState.NotOffered].Any(model => model.Restriction == "private"))
            text.Line("Models from a private or unknown network are offered only if you name them or use --all " +
                "--include-private.");
        if (reply.Models.Count > 0) text.Line(NetworkChangeMessages.DescribeAudience(network));

        void Write(OfferState state, string message)
        {
            if (byState.Contains(state))
                text.Line($"{Plural.Format((ulong)byState[state].Count(), "model")} {message}");
        }
    }
}
