using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Models;

/// <summary>Handles <c>show</c> and <c>proposals show</c>. Unlike the dashboard, they also find proposals.</summary>
public sealed class ShowHandler(
    ModelCommandHandler models, ModelProposalService service, ProposalHandler proposals, ProposalReviews reviews,
    RestoreMetadataSource metadata, SwarmHandle swarm, PortDiagnostics ports, ModelFileLookup files)
    : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Show", ShowAsync)];

    /// <summary>Describes a model, or the proposal for it.</summary>
    public async Task<ShowReply> ShowAsync(ShowRequest request, CancellationToken cancellation)
    {
        try
        {
            if (!request.Proposal) return await ShowModelAsync(request, cancellation);
        }
        catch (CommandException e) when (e.Code == ErrorCode.NoSuchModel)
        {
            if (!await reviews.MayResolveAsync(request.Model, cancellation)) throw;
        }

        return await ReviewAsync(request, (await reviews.FindAsync(request.Model, cancellation))[0], cancellation);
    }

    private async Task<ShowReply> ShowModelAsync(ShowRequest request, CancellationToken cancellation)
    {
        var reply = await models.ShowAsync(request, cancellation);
        reply.LinkNote = ports.FindOutsiderNote(swarm.Current)?.ToString() ?? "";
        var name = reply.Model.Name;
        if (reply.Model.GetState() != ModelState.Proposed && await reviews.MayResolveAsync(name, cancellation))
            reply.Notes.Add("warning: this is not the open proposal of the same name; " +
                $"`weightswarm proposals show {ShellQuoting.Quote(name)}` shows that");
        return reply;
    }

    private async Task<ShowReply> ReviewAsync(
        ShowRequest request, CatalogueProposal proposal, CancellationToken cancellation)
    {
        var (content, problem) = await service.LoadAsync([proposal], cancellation);
        if (content is null)
            throw new CommandException(
                ErrorCode.NoMetainfo,
                $"cannot show the proposal for {proposal.Entry.Model}: {problem}; is its proposer online?");
        var entry = content.Entry;
        // A proposal's ID stands for all of it, so the commit that the name would lead to is shown.
        var commit = (proposal with { Entry = entry }).FindCommit(request.Model.Contains('@') ? request.Model : "");
        content = (await files.GetMetadataAsync(commit, cancellation)).Content ?? content;
        var reply = await models.ShowAsync(request, commit, named: [], cancellation);
        reply.Model.State = ModelState.Proposed.ToName();
        reply.Model.TargetCopies = (uint)(entry.Copies > 0 ? entry.Copies : swarm.RequireCharter().Policy.Copies);
        reply.Proposal = (await proposals.DescribeAsync([proposal with { Entry = entry }], cancellation))[0];
        if (reviews.HasChanged(proposal.Entry)) reply.Notes.Add("warning: this differs from the proposal you last saw");
        if (entry.GetHazards(entry.Attachments).Except(proposal.Entry.GetHazards(proposal.Entry.Attachments)).Any())
            reply.Notes.Add("warning: the file names imply hazards that the proposer did not declare");
        reply.Notes.Add(await metadata.CheckCommitProofAsync(content, cancellation) switch
        {
            null => "there is no proof of origin: the name, revision and licence are the proposer's word",
            { Proof.Chain: var chain, Problem: "" } => $"a proof ties the file list to commit {chain.Id}; check " +
                "that the publisher's repository has that commit",
            var failed => $"warning: {PlainText.Sanitise(failed.Problem)}",
        });
        reviews.SetReviewed(proposal.Entry, isReviewed: true);
        return reply;
    }
}
