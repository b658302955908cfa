using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>proposals</c>: lists, accepts or refuses members' requests to add models to the catalogue.</summary>
internal static class ProposalsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("proposals", "List, accept or refuse proposed models")
        {
            CreateAccept(commandLine), CreateRefuse(commandLine),
        };
        return commandLine.Bind(command, ListAsync);
    }

    private static Command CreateAccept(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var copies = CommonOptions.Copies("Number of copies to keep, 1 to 64 (default: the number in the proposal)");
        var command = new Command("accept", "Add a proposed model to the catalogue (requires permission to add models)")
        {
            model, copies,
        };
        return commandLine.Bind(command, parsed => new AcceptProposalRequest
        {
            Model = parsed.GetRequiredValue(model),
            Copies = parsed.GetValue(copies),
        }, AcceptAsync);
    }

    private static Command CreateRefuse(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var reason = new Option<string>("--reason")
        {
            Description = "Reason to show to the proposer",
            HelpName = "TEXT",
            Required = true,
        };
        var command = new Command("refuse", "Refuse a proposed model (requires permission to add models)")
        {
            model, reason,
        };
        return commandLine.Bind(command, parsed => new RefuseProposalRequest
        {
            Model = parsed.GetRequiredValue(model),
            Reason = parsed.GetRequiredValue(reason),
        }, RefuseAsync);
    }

    private static async Task<ExitCode> ListAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        return Print(session, await daemon.Client.ProposalsAsync(new ProposalsRequest(), daemon.Unary()));
    }

    private static async Task<ExitCode> AcceptAsync(AcceptProposalRequest request, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.AcceptProposalAsync(request, daemon.Unary());
        session.PrintMessage(
            $"{request.Model} is now in the catalogue; 'weightswarm health {ShellQuoting.Quote(request.Model)}' " +
            "shows its copies");
        return Print(session, reply);
    }

    private static async Task<ExitCode> RefuseAsync(RefuseProposalRequest request, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        return Print(session, await daemon.Client.RefuseProposalAsync(request, daemon.Unary()));
    }

    private static ExitCode Print(CliSession session, ProposalsReply reply)
    {
        session.Print(
            "proposals", json => json.WriteObjects("proposals", reply.Proposals, Write),
            text => WriteText(text, reply, session.Terminal.Clock.GetUtcNow()));
        return ExitCode.Ok;
    }

    private static void Write(Utf8JsonWriter json, ProposalInfo proposal)
    {
        json.WriteString("name", proposal.Name);
        json.WriteString("revision", proposal.Revision);
        json.WriteString("info_hash_v2", proposal.InfoHashV2);
        json.WriteNumber("bytes", proposal.Bytes);
        json.WriteNumber("files", proposal.Files);
        json.WriteString("licence", proposal.Licence);
        json.WriteNumber("copies", proposal.Copies);
        json.WriteOptional("origin", proposal.Origin);
        json.WriteStrings("hazards", proposal.Hazards);
        json.WriteString("proposer", proposal.Proposer);
        json.WriteBoolean("own", proposal.Own);
        json.WriteTime("proposed", proposal.ProposedMs);
        json.WriteOptional("note", proposal.Note);
        json.WriteOptional("refusal", proposal.Refusal);
        json.WriteBoolean("queued", proposal.Queued);
    }

    private static void WriteText(TextOutput text, ProposalsReply reply, DateTimeOffset now)
    {
        if (reply.Proposals.Count == 0)
        {
            text.Line("No proposals.");
            return;
        }
        var table = new Table("MODEL", "?REVISION", ">SIZE", "?LICENCE", "?PROPOSED BY", "?WHEN", "STATE");
        foreach (var proposal in reply.Proposals)
            table.Add(
                proposal.Name, DisplayFormatter.Abbreviate(proposal.Revision), ByteSize.FormatCompact(proposal.Bytes),
                DisplayFormatter.OrDash(proposal.Licence), proposal.Own
                    ? "this node" : DisplayFormatter.Abbreviate(proposal.Proposer),
                DisplayFormatter.FormatAge(proposal.ProposedMs, now), FormatState(proposal));
        text.Table(table);
    }

    private static string FormatState(ProposalInfo proposal) =>
        (proposal.Refusal.Length > 0 ? $"refused: {proposal.Refusal}"
            : proposal.Queued ? "queued on this node" : "waits for a curator")
        + (proposal.Hazards.Count > 0 ? $" ({string.Join(", ", proposal.Hazards)})" : "");
}
