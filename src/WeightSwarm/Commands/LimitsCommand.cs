using System.CommandLine.Parsing;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>limits</c>: shows, sets and clears bandwidth limits, their schedules and the monthly cap.</summary>
internal static class LimitsCommand
{
    /// <param name="Up">Bytes per second; 0 for unlimited, null for no change.</param>
    /// <param name="Down">Bytes per second; 0 for unlimited, null for no change.</param>
    /// <param name="When">Time windows; empty for the default limit.</param>
    /// <param name="Monthly">Bytes per calendar month; 0 for unlimited, null for no change.</param>
    private sealed record SetLimitsOptions(ulong? Up, ulong? Down, string[] When, ulong? Monthly);

    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("limits", "Show the bandwidth limits and their schedule")
        {
            CreateSet(commandLine), CreateClear(commandLine),
        };
        return commandLine.Bind(command, ShowAsync);
    }

    private static async Task<ExitCode> ShowAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        BandwidthLimitsReport.Print(
            session, await daemon.Client.ShowLimitsAsync(new ShowLimitsRequest(), daemon.Unary()));
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> SetAsync(SetLimitsOptions options, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new SetLimitsRequest { When = { options.When } };
        if (options.Up is { } up) request.Up = up;
        if (options.Down is { } down) request.Down = down;
        if (options.Monthly is { } monthly) request.Monthly = monthly;
        BandwidthLimitsReport.Print(session, await daemon.Client.SetLimitsAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> ClearAsync(string[] when, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new ClearLimitsRequest { When = { when } };
        BandwidthLimitsReport.Print(session, await daemon.Client.ClearLimitsAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    private static Command CreateSet(CommandLine commandLine)
    {
        var (up, down) = (CreateRateOption("--up", "Upload limit"), CreateRateOption("--down", "Download limit"));
        var when = CreateWhenOption(
            "Apply only at these local times, such as \"mon-fri 08:00-18:00\", \"sat,sun\" or " +
            "\"22:00-06:00\"; may be repeated (default: all times that no other rule covers)");
        var monthly = new Option<ulong?>("--monthly")
        {
            Description = "Cap on upload plus download per calendar month, such as 500GB, or unlimited",
            HelpName = "SIZE",
            CustomParser = ParseMonthly,
        };
        var command = new Command("set", "Set upload and download limits, or a monthly traffic cap")
        {
            up, down, when, monthly,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(up) is not null || result.GetResult(down) is not null) return;
            if (result.GetResult(monthly) is null)
                result.AddError("specify --up RATE, --down RATE, or both, or --monthly SIZE");
            else if (result.GetResult(when) is not null)
                result.AddError("--when applies only to --up and --down: use --monthly without it");
        });
        return commandLine.Bind(command, parsed => new SetLimitsOptions(
            parsed.GetValue(up), parsed.GetValue(down), parsed.GetValue(when) ?? [], parsed.GetValue(monthly)),
            SetAsync);
    }

    private static Command CreateClear(CommandLine commandLine)
    {
        var when = CreateWhenOption("Remove only the limits that were set with --when TIMES (default: all limits and " +
            "the monthly cap)");
        var command = new Command("clear", "Remove bandwidth limits") { when };
        return commandLine.Bind(command, parsed => parsed.GetValue(when) ?? [], ClearAsync);
    }

    private static Option<string[]> CreateWhenOption(string description) =>
        new("--when") { Description = description, HelpName = "TIMES", Arity = ArgumentArity.OneOrMore };

    private static Option<ulong?> CreateRateOption(string name, string label) => new(name)
    {
        Description = $"{label} per second, such as 2MB or 500kB, or unlimited",
        HelpName = "RATE",
        CustomParser = ParseRate,
    };

    private static ulong? ParseMonthly(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (text.Equals("unlimited", StringComparison.OrdinalIgnoreCase)) return 0;
        // As in the configuration, the unit is required: "500" is more likely to mean 500GB than 500 bytes.
        if (ByteSize.TryParseUnsigned(text, out var bytes) && bytes > 0 && char.IsLetter(text.Trim()[^1])) return bytes;
        result.AddError($"--monthly '{text}' is not a size: write a number with a unit, such as 500GB, or unlimited");
        return null;
    }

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
