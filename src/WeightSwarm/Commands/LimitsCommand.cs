using System.CommandLine.Parsing;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>limits</c>: shows, sets and clears bandwidth limits and their schedules.</summary>
internal static class LimitsCommand
{
    internal sealed record ShowOptions;

    /// <param name="Up">Bytes per second; 0 for unlimited, null for no change.</param>
    /// <param name="Down">Bytes per second; 0 for unlimited, null for no change.</param>
    /// <param name="When">Time windows; empty for the default limit.</param>
    internal sealed record SetOptions(ulong? Up, ulong? Down, string[] When);

    /// <param name="When">Time windows of the rule to remove; empty for all rules.</param>
    internal sealed record ClearOptions(string[] When);

    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("limits", "Show the bandwidth limits and their schedule")
        {
            CreateSet(commandLine), CreateClear(commandLine),
        };
        commandLine.Bind(command, _ => new ShowOptions(), ShowAsync);
        return command;
    }

    public static async Task<ExitCode> ShowAsync(ShowOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        BandwidthLimitsReport.Print(
            session, await daemon.Client.ShowLimitsAsync(new ShowLimitsRequest(), daemon.Unary()));
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> SetAsync(SetOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new SetLimitsRequest { When = { options.When } };
        if (options.Up is { } up) request.Up = up;
        if (options.Down is { } down) request.Down = down;
        BandwidthLimitsReport.Print(session, await daemon.Client.SetLimitsAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> ClearAsync(ClearOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new ClearLimitsRequest { When = { options.When } };
        BandwidthLimitsReport.Print(session, await daemon.Client.ClearLimitsAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    private static Command CreateSet(CommandLine commandLine)
    {
        var (up, down) = (CreateRateOption("--up", "Upload limit"), CreateRateOption("--down", "Download limit"));
        var when = CreateWhenOption(
            "Apply only at these local times, such as \"mon-fri 08:00-18:00\", \"sat,sun\" or " +
            "\"22:00-06:00\"; may be repeated (default: all times that no other rule covers)");
        var command = new Command("set", "Set upload and download limits, optionally on a schedule") { up, down, when };
        command.Validators.Add(result =>
        {
            if (result.GetResult(up) is null && result.GetResult(down) is null)
                result.AddError("specify --up RATE, --down RATE, or both");
        });
        commandLine.Bind(command, parsed => new SetOptions(
            parsed.GetValue(up), parsed.GetValue(down), parsed.GetValue(when) ?? []), SetAsync);
        return command;
    }

    private static Command CreateClear(CommandLine commandLine)
    {
        var when = CreateWhenOption("Remove only the rule for these times (default: all limits)");
        var command = new Command("clear", "Remove bandwidth limits") { when };
        commandLine.Bind(command, parsed => new ClearOptions(parsed.GetValue(when) ?? []), ClearAsync);
        return command;
    }

    private static Option<string[]> CreateWhenOption(string description) =>
        new("--when") { Description = description, HelpName = "TIMES", Arity = ArgumentArity.OneOrMore };

    private static Option<ulong?> CreateRateOption(string name, string label) => new(name)
    {
        Description = $"{label} per second, such as 2MB or 500kB, or unlimited",
        HelpName = "RATE",
        CustomParser = ParseRate,
    };

    private static ulong? ParseRate(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (text.Equals("unlimited", StringComparison.OrdinalIgnoreCase)) return 0;
        var size = text.EndsWith("/s", StringComparison.OrdinalIgnoreCase) ? text[..^2] : text;
        if (ByteSize.TryParseUnsigned(size, out var bytes) && bytes > 0) return bytes;
        result.AddError($"'{text}' is not a rate: write a size per second, such as 2MB or 500kB, or unlimited");
        return null;
    }
}
