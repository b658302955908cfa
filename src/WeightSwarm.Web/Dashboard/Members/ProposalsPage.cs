using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Models;
using WeightSwarm.Control.Replies;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Models;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Members;

/// <summary>Serves /proposals, whose forms review, accept and refuse the models that members propose.</summary>
internal sealed class ProposalsPage(
    ProposalHandler proposals, ShowHandler show, ProposalReviews reviews, SigningKeySelector keys, Clock clock)
    : IHttpRouteProvider
{
    private const string Path = "/proposals";
    private const int MaxShown = 100;

    public void Map(WebApplication app)
    {
        app.MapPage(Path, (context, controls) => ListAsync(controls, context.RequestAborted));
        // A review is recorded and fetches metadata from the proposer, so it is not a GET.
        app.MapAction("review-proposal", async (form, stop) =>
            DashboardActionResult.Show(await ReviewAsync(form, stop)));
        app.MapAction("accept-proposal", AcceptAsync, (_, stop) => ListAsync(DashboardActionControls.Owner, stop));
        app.MapAction("refuse-proposal", RefuseAsync, (_, stop) => ListAsync(DashboardActionControls.Owner, stop));
    }

    private async Task<DashboardPage> ListAsync(DashboardActionControls controls, CancellationToken cancellation)
    {
        // A page that refreshes itself, or that anyone can load, must not count as the owner having looked.
        var all = (await proposals.ListAsync(isSeen: false, cancellation)).Proposals;
        var shown = all.OrderBy(one => (one.Refusal.Length > 0, one.ProposedMs)).Take(MaxShown);
        return new DashboardPage("Proposals", Html.Of($"""
            <h1 class="title">Proposals</h1>
            <section class="models" aria-label="Proposals">
            <p>{(all.Count == 0 ? "No proposals. " : "")}Models that other nodes add wait here until the founder or a
            curator accepts them.</p>
            <ul>{Html.Each(shown, proposal => Render(proposal, controls))}</ul>
            {(all.Count <= MaxShown ? Html.None
                : ShellCommandMarkup.Notes([$"{all.Count - MaxShown} more are listed by `weightswarm proposals`."]))}
            </section>
            """));
    }

    private Html Render(ProposalInfo proposal, DashboardActionControls controls) => Html.Of($"""
        <li class="entry" data-key="{proposal.InfoHashV2} {proposal.Proposer}">
        <div><b><bdi>{proposal.GetLabel()}</bdi></b>
        <p class="small">{ByteSize.Format(proposal.Bytes)} · {proposal.Licence} · proposed by
        <bdi>{(proposal.Own ? "this node" : NodeName.Format(proposal.ProposerName, proposal.Proposer))}</bdi>
        {DashboardTimeFormatter.FormatAge(proposal.ProposedMs, clock.Time.GetLocalNow())}</p>
        <p class="why">{(proposal.Refusal.Length > 0 ? $"Refused: {proposal.Refusal}"
            : proposal.Queued ? "Queued on this node" : string.Join("; ", proposal.Effects))}</p>
        {(controls.IsOwner && proposal is { Queued: false, Refusal: "" } && MayDecide(proposal) ? Html.Of($"""
            <details><summary>Refuse without a review</summary>{RenderRefusal(proposal)}</details>
            """) : Html.None)}</div>
        {(proposal.Queued ? Html.None : controls.Form(
            "review-proposal", "Review", $"weightswarm proposals show {proposal.InfoHashV2[..12]}",
            DashboardActionControls.Hidden("model", proposal.InfoHashV2)))}</li>
        """);

    private async Task<DashboardPage> ReviewAsync(FormValues form, CancellationToken cancellation)
    {
        var digest = ProposalReviews.GetDigest((await reviews.FindAsync(form["model"], cancellation))[0].Entry);
        var reply = await show.ShowAsync(new ShowRequest { Model = form["model"], Proposal = true }, cancellation);
        var (model, proposal) = (reply.Model, reply.Proposal);
        (string Name, string Text)[] facts =
        [
            ("Proposer", NodeName.Format(proposal.ProposerName, proposal.Proposer)), ("Note", proposal.Note),
            ("Size", $"{ByteSize.Format(model.Bytes)} in {Plural.Format(model.Files, "file")}"),
            ("Licence", model.Licence), ("Revision", model.Revision), ("ID", model.InfoHashV2),
            ("Source", model.Source), ("Origin", model.Origin), ("Extent", model.Extent),
            ("Declared formats", string.Join(", ", proposal.Hazards).Replace('-', ' ')),
            ("Broken", reply.Facts is { BrokenFiles: > 0 and var broken } ? Plural.Format(broken, "weight file") : ""),
            ("Copies", $"{model.TargetCopies} if accepted"), ("Refused", proposal.Refusal),
            .. proposal.Effects.Select(effect => ("Effect", effect)),
        ];
        return new DashboardPage($"Review {model.Name}", Html.Of($"""
            <h1 class="title">Review <bdi>{model.Name}</bdi></h1>
            <div class="stack"><section class="card" aria-label="The proposal">
            <dl class="facts">{Html.Each(facts, fact => ModelProvenanceSection.RenderRow(fact.Name, fact.Text))}</dl>
            {Html.Each(reply.Notes, note => Html.Of($"""
                <p class="why">{ShellCommandMarkup.Plain(SentenceFormatter.Capitalise(note))}.</p>
                """))}
            </section>
            {ModelRequirementsSection.Render(reply, DashboardActionControls.Owner)}
            <section class="card" aria-labelledby="files"><h2 id="files">Files</h2>
            <table><thead><tr><th scope="col">File</th><th scope="col">Size</th></tr></thead><tbody>{Html.Each(
                reply.Files, file => Html.Of($"""
                <tr><td title="SHA-256 {file.Sha256}"><bdi>{file.Path}</bdi></td>
                <td>{ByteSize.Format(file.Bytes)}</td></tr>
                """))}</tbody></table>
            <p>To download the files and check their contents for hazards:</p>
            {ShellCommandMarkup.Line($"weightswarm restore {ShellQuoting.Quote(reply.GetExactReference())} FOLDER")}
            </section>
            {(MayDecide(proposal) ? RenderDecision(reply, digest)
                : Html.Of($"<p>Only the founder, or a curator of this name, can accept or refuse it.</p>"))}
            </div>
            """));
    }

    private static Html RenderDecision(ShowReply reply, string digest) => Html.Card("decision", "Decision", "", $"""
        <p>Once you accept it, nodes start to copy it.</p>
        <div class="fields">{DashboardActionControls.Owner.Form("accept-proposal", "Accept", "", Html.Of($"""
            {DashboardActionControls.Hidden("model", reply.Model.InfoHashV2)}
            {DashboardActionControls.Hidden("digest", digest)}
            {DashboardActionControls.OptionalField("copies", "Copies to keep", "", $"{reply.Model.TargetCopies}")}
            """))}{RenderRefusal(reply.Proposal)}</div>
        """);

    private static Html RenderRefusal(ProposalInfo proposal) =>
        DashboardActionControls.Owner.Form("refuse-proposal", "Refuse", "", Html.Of($"""
            {DashboardActionControls.Hidden("model", proposal.InfoHashV2)}
            <label>Reason to show to the proposer<input name="reason" maxlength="256" required></label>
            """));

    private bool MayDecide(ProposalInfo proposal)
    {
        using var key = keys.FindForModel(proposal.Name);
        return key is not null;
    }

    private async Task<DashboardActionResult> AcceptAsync(FormValues form, CancellationToken cancellation)
    {
        if (!(uint.TryParse(form["copies"], out var copies) && copies is >= 1 and <= 64) && form["copies"].Length > 0)
            throw new CommandException(
                ErrorCode.BadCopies, $"'{form["copies"]}' is not a number of copies from 1 to 64");
        await proposals.AcceptAsync(new() { Model = form["model"], Copies = copies }, form["digest"], cancellation);
        return DashboardActionResult.Redirect($"/models/{Uri.EscapeDataString(form["model"])}");
    }

    private async Task<DashboardActionResult> RefuseAsync(FormValues form, CancellationToken cancellation)
    {
        await proposals.RefuseAsync(new() { Model = form["model"], Reason = form["reason"] }, cancellation);
        return DashboardActionResult.Redirect(Path);
    }
}
