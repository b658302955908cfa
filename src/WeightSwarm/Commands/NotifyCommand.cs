using System.CommandLine;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>notify</c>: who is told when something needs the owner.</summary>
internal static class NotifyCommand
{
    internal sealed record ShowOptions;

    /// <param name="Address">As it was typed.</param>
    /// <param name="Alive">It gets signs of life instead of troubles.</param>
    internal sealed record AddOptions(string Address, bool Alive);

    /// <param name="Address">Empty: all.</param>
    internal sealed record OneOptions(string Address);

    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("notify", "Show who is told when something needs you")
        {
            CreateAdd(commandLine), CreateTest(commandLine), CreateRemove(commandLine),
        };
        commandLine.Bind(command, _ => new ShowOptions(), ShowAsync);
        return command;
    }

    public static async Task<ExitCode> ShowAsync(ShowOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.ShowReceiversAsync(new ShowReceiversRequest(), daemon.Unary());
        NotifyReport.Print(session, reply);
        session.Hint(reply.Receivers.Count == 0
            ? "To be told: weightswarm notify add you@example.org (or https://… of a webhook, or /path/of/a/program)"
            : "To try it: weightswarm notify test");
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> AddAsync(AddOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new AddReceiverRequest { Address = AddressOf(options.Address), ForLife = options.Alive };
        NotifyReport.Print(session, await daemon.Client.AddReceiverAsync(request, daemon.Unary()));
        session.Hint("To try it: weightswarm notify test");
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> RemoveAsync(OneOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new RemoveReceiverRequest { Address = options.Address };
        NotifyReport.Print(session, await daemon.Client.RemoveReceiverAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> TestAsync(OneOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new TestReceiversRequest { Address = options.Address };
        var reply = await daemon.Client.TestReceiversAsync(request, daemon.Unary());
        if (reply.Receivers.Count == 0)
            throw new CliException(
                ExitCode.NotFound, "no-receiver",
                "nobody is told anything: begin with `weightswarm notify add ADDRESS`");
        NotifyReport.PrintTest(session, reply);
        return reply.Receivers.All(receiver => receiver.Problem.Length == 0) ? ExitCode.Ok : ExitCode.Failure;
    }

    private static Command CreateAdd(CommandLine commandLine)
    {
        var address = new Argument<string>("ADDRESS")
        {
            Description = "A mail address, a webhook that begins with https://, or the path of a program, which gets "
                + "the message on its standard input",
        };
        var alive = new Option<bool>("--alive")
        {
            Description = "Call this webhook every five minutes while the node runs, for a service that tells you when "
                + "that ends",
        };
        var command = new Command("add", "Have somebody told when something needs you") { address, alive };
        commandLine.Bind(
            command, parsed => new AddOptions(parsed.GetValue(address)!, parsed.GetValue(alive)), AddAsync);
        return command;
    }

    private static Command CreateTest(CommandLine commandLine)
    {
        var address = One("Only this one, or a part of its address");
        address.Arity = ArgumentArity.ZeroOrOne;
        var command = new Command("test", "Send a message now, and show what came of it") { address };
        commandLine.Bind(command, parsed => new OneOptions(parsed.GetValue(address) ?? ""), TestAsync);
        return command;
    }

    private static Command CreateRemove(CommandLine commandLine)
    {
        var address = One("Who is told no more, or a part of the address that no other has");
        var command = new Command("remove", "Tell somebody no more") { address };
        commandLine.Bind(command, parsed => new OneOptions(parsed.GetValue(address)!), RemoveAsync);
        return command;
    }

    private static Argument<string> One(string description) => new("ADDRESS") { Description = description };

    /// <summary>A program may be named from where its owner is.</summary>
    private static string AddressOf(string text) =>
        text.StartsWith("./", StringComparison.Ordinal) || text.StartsWith("../", StringComparison.Ordinal)
            ? Path.GetFullPath(text) : text;
}
