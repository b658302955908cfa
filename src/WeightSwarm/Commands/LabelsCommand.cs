using System.CommandLine.Parsing;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>labels</c>: shows or sets the owner and location labels that define failure domains.</summary>
internal static class LabelsCommand
{
    /// <param name="Operator">Empty clears the label; null keeps it.</param>
    /// <param name="Site">Empty clears the label; null keeps it.</param>
    /// <param name="Asn">0 clears the label; null keeps it.</param>
    /// <param name="Country">Empty clears the label; null keeps it.</param>
    private sealed record SetLabelsOptions(string? Operator, string? Site, uint? Asn, string? Country);

    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("labels", "Show this node's owner and location labels (visible to other nodes)")
        {
            CreateSet(commandLine), CreateClear(commandLine),
        };
        commandLine.Bind(command, ShowAsync);
        return command;
    }

    private static async Task<ExitCode> ShowAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        NodeLabelsReport.Print(session, await daemon.Client.ShowLabelsAsync(new ShowLabelsRequest(), daemon.Unary()));
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> SetAsync(SetLabelsOptions options, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new SetLabelsRequest();
        if (options.Operator is { } name) request.Operator = name;
        if (options.Site is { } site) request.Site = site;
        if (options.Asn is { } asn) request.Asn = asn;
        if (options.Country is { } country) request.Country = country;
        NodeLabelsReport.Print(session, await daemon.Client.SetLabelsAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    private static Command CreateSet(CommandLine commandLine)
    {
        var (name, site) = (
            CreateLabelOption("--operator", "Who runs the node; use the same name on all your nodes"),
            CreateLabelOption(
                "--site", "Where the node is; use the same name for nodes that one fire or power cut would affect"));
        var (asn, country) = (CreateAsnOption(), CreateLabelOption("--country", "Country code, such as DE", "CODE"));
        var command = new Command("set", "Set this node's labels; copies on nodes with the same operator or site " +
            "count as one copy, and the network spreads copies across internet providers and countries")
        {
            name, site, asn, country,
        };
        command.Validators.Add(result =>
        {
            if (command.Options.All(option => result.GetResult(option) is null))
                result.AddError(
                    "specify at least one of --operator NAME, --site NAME, --asn NUMBER and --country CODE");
        });
        commandLine.Bind(command, parsed => new SetLabelsOptions(
            parsed.GetValue(name), parsed.GetValue(site), parsed.GetValue(asn), parsed.GetValue(country)), SetAsync);
        return command;
    }

    private static Command CreateClear(CommandLine commandLine)
    {
        var command = new Command("clear", "Remove all labels");
        commandLine.Bind(command, _ => new SetLabelsOptions("", "", 0, ""), SetAsync);
        return command;
    }

    private static Option<string?> CreateLabelOption(string name, string description, string help = "NAME") => new(name)
    {
        Description = description,
        HelpName = help,
    };

    private static Option<uint?> CreateAsnOption() => new("--asn")
    {
        Description = "Autonomous system of the node's internet provider, such as AS3320; 0 removes the label",
        HelpName = "NUMBER",
        CustomParser = ParseAsn,
    };

    private static uint? ParseAsn(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        var digits = text.StartsWith("AS", StringComparison.OrdinalIgnoreCase) ? text[2..] : text;
        if (uint.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return number;
        result.AddError($"'{text}' is not an autonomous system number: use a format such as AS3320");
        return null;
    }
}
