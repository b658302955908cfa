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

/// <summary>Serves /follow, which lists the follow rules, and previews, adds and removes them.</summary>
internal sealed class FollowPage(FollowHandler handler, LiveSettings settings, SwarmHandle swarm, TimeProvider time)
    : IHttpRouteProvider
{
    private const string Path = "/follow";
    private const int MaxOnOverview = 3;

    // Reverse proxies time out after one minute.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(50);

    private static readonly (string Name, string Label, string Example)[] _options =
    [
        ("budget", "Budget for all its models", "5TB"), ("max-size", "Largest model", "250GB"),
        ("min-likes", "Minimum likes", "10"), ("copies", "Copies of each model", "3"),
        ("licence", "Accepted licences, separated by commas", "default, llama*"),
        ("exclude", "Names to exclude, separated by commas", "*-GGUF, *-AWQ"),
    ];

    public void Map(WebApplication app)
    {
        Task<DashboardPage> ShowForm(FormValues form, CancellationToken stop) =>
            ReadAsync(DashboardActionControls.Owner, form, "", stop);

        app.MapPage(Path, (context, controls) =>
            ReadAsync(controls, FormValues.None, $"{context.Request.Query["rule"]}", context.RequestAborted));
        app.MapAction("follow", (form, stop) => FollowAsync(form, isSaved: false, stop), ShowForm);
        app.MapAction("change-rule", ChangeAsync);
        app.MapAction("check-rules", CheckAsync);
        app.MapAction("unfollow", async (form, stop) =>
        {
            await handler.UnfollowAsync(new UnfollowRequest { Source = form["source"] }, stop);
            return DashboardActionResult.Redirect(Path);
        });
    }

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
        DashboardActionControls controls, FormValues form, string selected, CancellationToken cancellation)
    {
        var reply = await handler.ListAsync(new FollowRulesRequest(), cancellation);
        return new DashboardPage("Follow a lab", Html.Of($"""
            <h1 class="title">Follow a lab</h1>
            <div class="stack">
            {Html.Each(reply.Rules, rule => RenderRule(rule, rule.Source == selected, controls))}
            <section class="card" aria-labelledby="follow"><h2 id="follow">Add a rule</h2>
            <p>A rule preserves a lab's past and future releases, or mirrors another network's published site.
            You see the models and their size before anything is downloaded.</p>
            {controls.Form("follow", "Preview", "weightswarm follow ORG", Html.Of($"""
                {DashboardActionControls.Field(
                    "source", "Organisation, pattern, collection or site", form["source"], "ORG")}
                {Html.Each(_options, one => DashboardActionControls.OptionalField(
                    one.Name, $"{one.Label} (optional)", form[one.Name], one.Example))}
                """))}
            </section>
            </div>
            """));
    }

    private Html RenderRule(FollowRuleInfo rule, bool isSelected, DashboardActionControls controls) => Html.Of($"""
        <section class="card" data-key="{rule.Source}" id="rule-{rule.Source}"><h2>{rule.Source}</h2>
        <p>{ShellCommandMarkup.Plain(FollowFormatter.FormatProgress(rule, time.GetUtcNow()))}</p>
        <p class="small">{SentenceFormatter.Capitalise(FollowFormatter.FormatOptions(rule))}</p>
        {RenderNotes(rule.Problem.Length > 0 ? [rule.Problem] : [])}
        {(isSelected ? RenderModels(rule) : Html.Of($"""
            <p><a href="{$"{Path}?rule={Uri.EscapeDataString(rule.Source)}#rule-{rule.Source}"}">Show its models</a></p>
            """))}
        <details><summary>Unfollow</summary><p>This cancels its downloads. Its models stay in the catalogue.</p>
        {controls.Form(
            "unfollow", "Stop following", $"weightswarm unfollow {ShellQuoting.Quote(rule.Source)}",
            DashboardActionControls.Hidden("source", rule.Source))}</details>
        </section>
        """);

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
                {Html.Each(_options, one => DashboardActionControls.Hidden(one.Name, form[one.Name]))}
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
        ulong ReadSize(string name) => ByteSize.TryParseUnsigned(form[name], out var bytes) ? bytes
            : throw new CommandException(ErrorCode.BadSize, $"'{form[name]}' is not a size: write one such as 500GB");
        uint ReadCount(string name) => uint.TryParse(form[name], CultureInfo.InvariantCulture, out var count) ? count
            : throw new CommandException(
                ErrorCode.BadNumber, $"'{form[name]}' is not a whole number: write one such as 3");

        var options = new FollowOptions { Licences = { form["licence"] }, Exclude = { form["exclude"] } };
        if (form["budget"].Length > 0) options.BudgetBytes = ReadSize("budget");
        if (form["max-size"].Length > 0) options.MaxModelBytes = ReadSize("max-size");
        if (form["min-likes"].Length > 0) options.MinLikes = ReadCount("min-likes");
        if (form["copies"].Length > 0) options.Copies = ReadCount("copies");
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
}
