using System.CommandLine.Parsing;
using WeightSwarm.Cli.Output;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>labels</c>: shows or sets the owner and location labels that define failure domains.</summary>
internal static class LabelsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("labels", "Show or set this node's name, owner and location (visible to other nodes)")
        {
            CreateSet(commandLine), CreateClear(commandLine),
        };
        return commandLine.BindCall(
            command, (daemon, _) => daemon.Client.ShowLabelsAsync(new(), daemon.Unary()), WriteText);
    }

    private static Task<ExitCode> SetAsync(SetLabelsRequest request, CliSession session) =>
        session.PrintReplyAsync(daemon => daemon.Client.SetLabelsAsync(request, daemon.Unary()), WriteText);

    private static Command CreateSet(CommandLine commandLine)
    {
        var name = Syntax.Value<string?>(
            "--name", "NAME", "Name that other nodes show beside this node's id; '' removes it");
        var owner = Syntax.Value<string?>(
            "--operator", "NAME", "Who runs the node; use the same name on all your nodes");
        var site = Syntax.Value<string?>(
            "--site", "NAME", "Where the node is; use the same name for nodes that one fire or power cut would affect");
        var asn = Syntax.Value(
            "--asn", "NUMBER",
            "Autonomous system of the node's internet provider, such as AS3320; 0 removes the label", ParseAsn);
        var country = Syntax.Value<string?>("--country", "CODE", "Country code, such as DE");
        var command = new Command("set", "Set this node's labels; copies on nodes with the same operator or site " +
            "count as one copy, and the network spreads copies across internet providers and countries")
        {
            name, owner, site, asn, country,
        };
        command.Validators.Add(result =>
        {
            if (command.Options.All(option => result.GetResult(option) is null))
                result.AddError(
                    "specify at least one of --operator NAME, --site NAME, --asn NUMBER and --country CODE, " +
                    "or --name NAME");
        });
        return commandLine.Bind(command, parsed =>
        {
            // A label that the request leaves unset keeps its value.
            var request = new SetLabelsRequest();
            if (parsed.GetValue(name) is { } newName) request.Name = newName;
            if (parsed.GetValue(owner) is { } newOwner) request.Operator = newOwner;
            if (parsed.GetValue(site) is { } newSite) request.Site = newSite;
            if (parsed.GetValue(asn) is { } newAsn) request.Asn = newAsn;
            if (parsed.GetValue(country) is { } newCountry) request.Country = newCountry;
            return request;
        }, SetAsync);
    }

    private static Command CreateClear(CommandLine commandLine)
    {
        var command = new Command("clear", "Remove all labels except the node's name");
        return commandLine.Bind(
            command, _ => new SetLabelsRequest { Operator = "", Site = "", Asn = 0, Country = "" }, SetAsync);
    }

    private static uint? ParseAsn(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        var digits = text.StartsWith("AS", StringComparison.OrdinalIgnoreCase) ? text[2..] : text;
        if (uint.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return number;
        result.AddError($"'{text}' is not an autonomous system number: use a format such as AS3320");
        return null;
    }

    private static void WriteText(TextOutput text, LabelsReply reply)
    {
        if (reply.Name.Length > 0) text.Field("Name", reply.Name);
        text.Field("Operator", FormatLabel(reply.Operator, (uint)reply.SameOperator.Count));
        text.Field("Site", FormatLabel(reply.Site, (uint)reply.SameSite.Count));
        text.Field("ASN", FormatLabel(reply.Asn == 0 ? "" : $"AS{reply.Asn}", reply.OthersInAsn));
        text.Field("Country", FormatLabel(reply.Country, reply.OthersInCountry));
        text.Line(reply.Domains switch
        {
            "subnet" => "Copies on nodes with the same operator, site or subnet count as one.",
            "node" => "In this network each node's copy counts separately, whatever the node's labels.",
            _ => "These labels are published once this node joins a network.",
        });
        if (reply.Domains == "subnet")
            text.Line("The network tries to keep no more than half of a model's copies with any one internet " +
                "provider, and no more than two thirds in any one country.");
    }

    private static string FormatLabel(string label, uint others) => label.Length == 0 ? "-"
        : others == 0 ? label : $"{label} (shared with {Plural.Format(others, "other node")})";
}
