using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Adding;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>Serves /follow, which lists the follow rules, and previews, adds, edits and removes them.</summary>
internal sealed class FollowPage(FollowHandler handler, LiveSettings settings, SwarmHandle swarm, TimeProvider time)
    : IHttpRouteProvider
{
    private const string Path = "/follow";
    private const int MaxOnOverview = 3;

    // Reverse proxies time out after one minute.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(50);

    public void Map(WebApplication app)
    {
        var owner = DashboardActionControls.Owner;
        app.MapPage(Path, (context, controls) => ReadAsync(
            controls, new() { Selected = $"{context.Request.Query["rule"]}", Lab = $"{context.Request.Query["lab"]}" },
            context.RequestAborted));
        app.MapAction(
            "follow", (form, stop) => FollowAsync(form, isSaved: false, stop),
            (form, stop) => ReadAsync(owner, new() { Added = form }, stop));
        app.MapAction("change-rule", ChangeAsync, (form, stop) => ReadAsync(owner, new() { Edited = form }, stop));
        app.MapAction("check-rules", CheckAsync);
        app.MapAction("unfollow", async (form, stop) =>
        {
            await handler.UnfollowAsync(new UnfollowRequest { Source = form["source"] }, stop);
            return DashboardActionResult.Redirect(Path);
        });
    }

    /// <summary>Returns the path of this page with a source filled in.</summary>
    public static string GetPath(string source) => $"{Path}?lab={Uri.EscapeDataString(source)}#follow";

    /// <summary>Renders the first few rules and a link to this page, for the overview.</summary>
    public static Html RenderSummary(StatusReply node, DateTimeOffset now) =>
        node.Following.Count == 0 && node.Network?.Curator != true ? Html.None : Html.Of($"""
        {Html.Each(node.Following.Take(MaxOnOverview), rule => Html.Of($"""
            <p class="small"><b>{rule.Source}</b>: {(
                ShellCommandMarkup.Plain(FollowFormatter.FormatProgress(rule, now)))}</p>
            """))}
        <p><a href="{Path}">{(node.Following.Count == 0 ? "Follow a lab" : "All followed labs")}</a></p>
        """);

    /// <summary>Renders the short form that previews a rule for the donated space, for an empty catalogue.</summary>
    public static Html RenderOffer(StatusReply node, DashboardActionControls controls)
    {
        if (!LabOffer.AppliesTo(node)) return Html.None;
        var budget = ByteSize.FormatAtMost(long.CreateSaturating(LabOffer.GetBudget(node)));
        var command = $"weightswarm follow ORG --budget {budget.Replace(" ", "", StringComparison.Ordinal)}";
        return Html.Of($"""
            <div class="card"><p>{LabOffer.Explanation}</p>
            {controls.Form("follow", "Show its models", command, Html.Of($"""
                {DashboardActionControls.Field("source", "Lab", example: LabOffer.Example)}
                {DashboardActionControls.Hidden("budget", budget)}
                """))}</div>
            """);
    }

    private async Task<DashboardPage> ReadAsync(
        DashboardActionControls controls, PageState state, CancellationToken cancellation)
    {
        var reply = await handler.ListAsync(new FollowRulesRequest(), cancellation);
        return new DashboardPage("Follow a lab", Html.Of($"""
            <h1 class="title">Follow a lab</h1>
            <div class="stack">
            {Html.Each(reply.Rules, rule => RenderRule(rule, state, controls))}
            <section class="card" aria-labelledby="follow"><h2 id="follow">Add a rule</h2>
            {(state.Lab.Length == 0 ? Html.None
                : Html.Of($"<p><b>That is not a single model. You can follow it to add all its models.</b></p>"))}
            <p>A rule preserves a lab's past and future releases, or mirrors another network's published site.
            You see the models and their size before anything is downloaded.</p>
            {controls.Form("follow", "Preview", "weightswarm follow ORG", Html.Of($"""
                {DashboardActionControls.Field(
                    "source", "Organisation, pattern, collection or site",
                    state.Added.Has("source") ? state.Added["source"] : state.Lab, "ORG")}
                {FollowRuleForm.Render(new(), state.Added)}
                """))}
            </section>
            </div>
            """));
    }

    private Html RenderRule(FollowRuleInfo rule, PageState state, DashboardActionControls controls) => Html.Of($"""
        <section class="card" data-key="{rule.Source}" id="rule-{rule.Source}"><h2>{rule.Source}</h2>
        <p>{ShellCommandMarkup.Plain(FollowFormatter.FormatProgress(rule, time.GetUtcNow()))}</p>
        <p class="small">{SentenceFormatter.Capitalise(FollowFormatter.FormatOptions(rule))}</p>
        {RenderNotes(rule.Problem.Length > 0 ? [rule.Problem] : [])}
        {(rule.Source == state.Selected ? RenderModels(rule) : Html.Of($"""
            <p><a href="{$"{Path}?rule={Uri.EscapeDataString(rule.Source)}#rule-{rule.Source}"}">Show its models</a></p>
            """))}
        {(controls.IsOwner && !rule.Once ? RenderEditor(rule, state.Edited) : Html.None)}
        <details><summary>Unfollow</summary><p>This cancels its downloads. Its models stay in the catalogue.</p>
        {controls.Form(
            "unfollow", "Stop following", $"weightswarm unfollow {ShellQuoting.Quote(rule.Source)}",
            DashboardActionControls.Hidden("source", rule.Source))}</details>
        </section>
        """);

    private static Html RenderEditor(FollowRuleInfo rule, FormValues rejected)
    {
        var typed = rejected["source"] == rule.Source ? rejected : FormValues.None;
        return Html.Of($"""
            <details data-key="edit"{(typed.Has("source") ? Html.Of($" open") : Html.None)}><summary>Edit</summary>
            {DashboardActionControls.Owner.Form("change-rule", "Preview the change", command: "", Html.Of($"""
                {DashboardActionControls.Hidden("source", rule.Source)}
                {FollowRuleForm.Render(rule.Options, typed)}
                """))}</details>
            """);
    }

    private async Task<DashboardActionResult> CheckAsync(FormValues form, CancellationToken cancellation)
    {
        var reply = await handler.ListAsync(new FollowRulesRequest { Now = true }, cancellation);
        return DashboardActionResult.FromNotes(form, "Checked", reply.Notes, Path);
    }

    /// <summary>Changes or resumes a rule, which keeps the hub that the owner gave it.</summary>
    private async Task<DashboardActionResult> ChangeAsync(FormValues form, CancellationToken cancellation)
    {
        var rules = (await handler.ListAsync(new FollowRulesRequest(), cancellation)).Rules;
        if (rules.Any(rule => !rule.Once && rule.Source == form["source"]))
            return await FollowAsync(form, isSaved: true, cancellation);
        throw new CommandException(ErrorCode.NoSuchRule, "that rule has been removed");
    }

    /// <summary>Shows a preview, unless the form confirms one that was made in this network.</summary>
    private async Task<DashboardActionResult> FollowAsync(FormValues form, bool isSaved, CancellationToken cancellation)
    {
        var terms = $"{swarm.Network?.Hash.ToString()[..8]} {swarm.IsPrivate}";
        var reply = await SendAsync(ToRequest(form, isSaved, isPreview: form["terms"] != terms), cancellation);
        if (reply.Preview is null) return DashboardActionResult.Redirect(Path);
        var (rule, route) = (reply.Rules[0], isSaved ? "change-rule" : "follow");
        var (title, label) = isSaved ? ($"Change the rule for {rule.Source}", "Save the rule and publish")
            : ($"Follow {rule.Source}", "Follow and publish");
        return DashboardActionResult.Show(new DashboardPage(title, Html.Of($"""
            <h1 class="title">{title}?</h1>
            <div class="stack"><section class="card" aria-label="Summary">
            <p class="small">From {rule.Hub}; {FollowFormatter.FormatOptions(rule)}</p>
            <p>{ShellCommandMarkup.Plain(FollowFormatter.FormatPreview(rule, reply.Preview))}</p>
            {RenderNotes(reply.Notes)}
            <p>{PrePublishNotices.DescribeAudience(reply.Preview.PrivateNetwork)}</p>
            {DashboardActionControls.Owner.Form(route, label, "", Html.Of($"""
                {FollowRuleForm.RenderHidden(form)}
                {DashboardActionControls.Hidden("source", form["source"])}
                {DashboardActionControls.Hidden("terms", terms)}
                """))}
            <p><a href="{Path}">{(isSaved ? "Leave it unchanged" : "Do not follow it")}</a></p>
            </section>
            {Html.Card("repositories", "Repositories", "", $"{RenderModels(rule)}")}</div>
            """)));
    }

    private async Task<FollowReply> SendAsync(FollowRequest request, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(_timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        var progress = "";
        try
        {
            return await handler.FollowAsync(request, text => Task.FromResult(progress = text), either.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new CommandException(ErrorCode.Timeout, $"still {progress}: press Preview again to continue");
        }
    }

    private FollowRequest ToRequest(FormValues form, bool isSaved, bool isPreview)
    {
        var options = FollowRuleForm.ReadEdits(form);
        // The configured hub takes precedence over the server in a pasted URL.
        var hub = isSaved ? "" : settings.Latest.Get<Uri>(SettingTable.DashboardHub).AbsoluteUri;
        return new() { Source = new() { Model = form["source"], Hub = hub }, Options = options, DryRun = isPreview };
    }

    private static Html RenderNotes(IEnumerable<string> notes) => Html.Each(
        notes,
        note => Html.Of($"<p class=\"why\">{ShellCommandMarkup.Inline(SentenceFormatter.Capitalise(note))}</p>"));

    private static Html RenderModels(FollowRuleInfo rule) => Html.Of($"""
        <ul class="jobs">{Html.Each(rule.Models, model => Html.Of($"""
            <li class="job"><b>{model.Name}</b> {(model.Bytes == 0 ? "" : ByteSize.Format(model.Bytes))}
            <p class="small">{ShellCommandMarkup.Inline(FollowFormatter.FormatState(model))}</p></li>
            """))}</ul>
        """);

    private sealed record PageState
    {
        /// <summary>The source of the rule whose models are listed; empty for none.</summary>
        public string Selected { get; init; } = "";

        /// <summary>The source that was entered as a model; empty for none.</summary>
        public string Lab { get; init; } = "";

        /// <summary>The rejected form for a new rule.</summary>
        public FormValues Added { get; init; } = FormValues.None;

        /// <summary>The rejected form for an existing rule.</summary>
        public FormValues Edited { get; init; } = FormValues.None;
    }
}
