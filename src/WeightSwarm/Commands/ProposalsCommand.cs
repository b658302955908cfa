using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>proposals</c>: lists, accepts or refuses members' requests to add models to the catalogue.</summary>
internal static class ProposalsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("proposals", "List, accept or refuse proposed models")
        {
            ShowModelCommand.Create(commandLine, "Show a proposal's files, hazards and effects", isProposal: true),
            CreateAccept(commandLine), CreateRefuse(commandLine),
        };
        return commandLine.BindCall(
            command, (daemon, _) => daemon.Client.ProposalsAsync(new(), daemon.Unary()), WriteText);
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
        return commandLine.BindCall(command, (daemon, parsed) => daemon.Client.RefuseProposalAsync(new()
        {
            Model = parsed.GetRequiredValue(model),
            Reason = parsed.GetRequiredValue(reason),
        }, daemon.Unary()), WriteText);
    }

    private static async Task<ExitCode> AcceptAsync(AcceptProposalRequest request, CliSession session)
    {
        var reply = await session.CallAsync(daemon => daemon.Client.AcceptProposalAsync(request, daemon.Unary()));
        session.PrintMessage(
            $"{request.Model} is now in the catalogue; 'weightswarm health {ShellQuoting.Quote(request.Model)}' " +
            "shows its copies");
        return session.Print(reply, text => WriteText(text, reply));
    }

    private static void WriteText(TextOutput text, ProposalsReply reply)
    {
        if (reply.Proposals.Count == 0)
        {
            text.Line("No proposals.");
            return;
        }
        var table = new Table("MODEL", "?REVISION", ">SIZE", "?LICENCE", "?PROPOSED BY", "?WHEN", "STATE");
        foreach (var proposal in reply.Proposals)
            table.Add(
                proposal.GetLabel(), DisplayFormatter.Abbreviate(proposal.Revision),
                ByteSize.FormatCompact(proposal.Bytes),
                DisplayFormatter.OrDash(proposal.Licence), proposal.Own
                    ? "this node" : text.FormatNode(proposal.ProposerName, proposal.Proposer),
                DisplayFormatter.FormatAge(proposal.ProposedMs, text.Now), FormatState(proposal, text.IsTerminal));
        text.Table(table);
    }

    private static string FormatState(ProposalInfo proposal, bool inWords) =>
        (proposal.Refusal.Length > 0 ? $"refused: {proposal.Refusal}"
            : proposal.Queued ? "queued on this node" : "waits for a curator")
        + (proposal.Hazards.Count == 0 ? ""
            : inWords ? $" (declared: {WeightMetadataPrinter.DescribeHazards(proposal.Hazards)})"
            : $" ({string.Join(", ", proposal.Hazards)})")
        + string.Concat(proposal.Effects.Where(_ => proposal.Refusal.Length == 0).Select(effect => $"; {effect}"));
}
