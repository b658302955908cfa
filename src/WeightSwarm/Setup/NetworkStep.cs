using Grpc.Core;
using WeightSwarm.Cli.Commands;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Setup;

/// <summary>Joins or creates a network, unless the node already has one.</summary>
internal sealed class NetworkStep(CliSession session, SetupPrompt prompt)
{
    private const string DefaultName = "my-network";

    /// <summary>
    /// Joins or creates a network during setup. Returns the result of contacting the network's members, or null if no
    /// invite was used.
    /// </summary>
    /// <exception cref="CommandException">The options describe a network other than the current one.</exception>
    public async Task<JoinOutcome?> RunAsync(SetupOptions options, NetworkInfo? current)
    {
        if (options.Invite is { } invite) return await JoinAsync(invite, options.At, current);
        if (current is not null)
        {
            RequireSame(options, current);
            return options.At.Count > 0 ? await AddAddressesAsync(options.At) : null;
        }
        if (options is { Create: null, Private: false } && await AskToJoinAsync(options.At) is { } outcome)
            return outcome;
        if (options.At.Count > 0)
            throw CommandException.Usage("--at requires --invite, because this node has no network");
        await CreateAsync(options.Create ?? DefaultName, options.Private || !await AskIfPublicAsync());
        return null;
    }

    /// <summary>Returns null if the user wants to start a network instead.</summary>
    private async Task<JoinOutcome?> AskToJoinAsync(IReadOnlyList<string> at)
    {
        JoinOutcome? outcome = null;
        prompt.Introduce(
            "A network is a group of machines that keep copies of the same models. If you have none to join, start " +
            "your own, and fill it with a lab's models or with models that you choose.");
        await prompt.RetryAsync(async () =>
        {
            if (await ReadInviteAsync() is { Length: > 0 } text)
                outcome = await JoinAsync(text, at, current: null) ?? new JoinOutcome();
        });
        return outcome;
    }

    // Mail programs wrap long lines. An empty line in pasted text must not be taken as the wish to start a network.
    private async Task<string> ReadInviteAsync()
    {
        var text = await prompt.AskAsync("Paste an invite or a site's link, or press Enter to start a network");
        while (text.Length > 0 && !text.EndsWith("\n\n", StringComparison.Ordinal) && !IsComplete(text))
            text += "\n" + await prompt.AskAsync("Rest of the invite, or Enter twice to start again");
        return text;

        static bool IsComplete(string text) =>
            (NetworkInvite.Parse(text, out _) is not null || NetworkInvite.FindSiteLink(text) is not null)
            && !text.TrimEnd().EndsWith("--at", StringComparison.Ordinal);
    }

    private Task<bool> AskIfPublicAsync()
    {
        prompt.Introduce(
            "Anyone can find and download a public network's models, and see its nodes' addresses. A private " +
            "network sends its models only to its own nodes.");
        return prompt.ConfirmAsync("Make it public, permanently? 'n' makes it private", fallback: true);
    }

    private async Task<JoinOutcome?> JoinAsync(string text, IReadOnlyList<string> at, NetworkInfo? current)
    {
        var link = NetworkInvite.FindSiteLink(text);
        if (link is null && NetworkInvite.Parse(text, out var problem) is null)
            throw new CommandException(ErrorCode.BadInvite, problem);
        using var daemon = await session.ConnectAsync();
        var request = new JoinNetworkRequest { Invite = text, At = { at, NetworkInvite.FindAtOptions(text) } };
        NetworkReply reply;
        try
        {
            reply = await daemon.Client.JoinNetworkAsync(request, daemon.Streaming());
        }
        catch (RpcException e) when (current is not null && DaemonErrorMapper.From(e).Code == ErrorCode.HasNetwork)
        {
            // The invite is not repeated, because it may be a private network's.
            throw CreateHasNetworkError(
                current, $"to switch, run `weightswarm network join {ShellQuoting.Quote(link ?? "INVITE")}`");
        }
        if (reply.HasLocalModels && current is null)
            await OfferModelsCommand.FollowUpAsync(daemon, session, mayAsk: false);
        return reply.Join;
    }

    private async Task<JoinOutcome?> AddAddressesAsync(IReadOnlyList<string> at)
    {
        using var daemon = await session.ConnectAsync();
        return (await daemon.Client.JoinNetworkAsync(new JoinNetworkRequest { At = { at } }, daemon.Streaming())).Join;
    }

    private async Task CreateAsync(string name, bool isPrivate)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.CreateNetworkAsync(
            new CreateNetworkRequest { Name = name, Private = isPrivate }, daemon.Streaming());
        if (reply.HasLocalModels) await OfferModelsCommand.FollowUpAsync(daemon, session, mayAsk: false);
    }

    private static void RequireSame(SetupOptions options, NetworkInfo current)
    {
        if ((options.Create is null || options.Create == current.Name) && (!options.Private || current.Private)) return;
        var name = options.Create is { } wanted ? ShellQuoting.Quote(wanted) : "NAME";
        throw CreateHasNetworkError(
            current,
            "to create another network, run `weightswarm network leave`, then `weightswarm network create " +
            $"{name}{(options.Private ? " --private" : "")}`");
    }

    private static CommandException CreateHasNetworkError(NetworkInfo current, string remedy) => new(
        ErrorCode.HasNetwork,
        "this node already belongs to the " + (current.CharterKnown
            ? $"{(current.Private ? "private" : "public")} network '{current.Name}'" : $"network {current.NetworkId}") +
        $", so nothing was changed; {remedy}");
}
