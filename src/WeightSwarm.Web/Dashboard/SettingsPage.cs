using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Serves /settings: the node's name, the network's target and approval rule, and the webhooks.</summary>
internal sealed class SettingsPage(
    NetworkCommandHandler network, NodeLabelHandler labels, NotificationCommandHandler notifications)
    : IHttpRouteProvider
{
    private const string PagePath = "/settings";

    private static readonly FormField _name = new("name", "Name that other nodes show", "attic-nas");
    private static readonly FormField _copies = new("copies", "Copies of each model");

    public void Map(WebApplication app)
    {
        app.MapPage(PagePath, (context, controls) => ReadAsync(controls, FormValues.None, context.RequestAborted));
        MapForm(app, "name", SetNameAsync);
        MapForm(app, "target", SetTargetAsync);
        MapForm(app, "approval", SetApprovalAsync);
        MapForm(app, "add-webhook", AddWebhookAsync);
        MapForm(app, "test-webhook", (form, stop) => TestAsync(form, form["address"], stop));
        MapForm(app, "remove-webhook", (form, _) =>
        {
            notifications.Remove(new RemoveReceiverRequest { Address = form["address"] });
            return Task.FromResult(DashboardActionResult.Redirect(PagePath));
        });
    }

    private void MapForm(
        WebApplication app, string name, DashboardPageSender.FormHandler<DashboardActionResult> work) =>
        app.MapAction(name, work, (form, stop) => ReadAsync(DashboardActionControls.Owner, form, stop));

    private async Task<DashboardActionResult> SetNameAsync(FormValues form, CancellationToken cancellation)
    {
        if (form.IsEdited(_name.Name)) await labels.SetLabelsAsync(new() { Name = form[_name.Name] }, cancellation);
        return DashboardActionResult.Redirect(PagePath);
    }

    private async Task<DashboardActionResult> SetTargetAsync(FormValues form, CancellationToken cancellation)
    {
        if (!form.IsEdited(_copies.Name)) return DashboardActionResult.Redirect(PagePath);
        var request = new SetNetworkRequest { Copies = ParseCopies(form[_copies.Name]) };
        var preview = await network.PreviewAsync(request, cancellation);
        return CopyLossPage.Ask(preview, form, $"Lower the target to {request.Copies}?", "target", "Lower the target")
            ?? await SetRulesAsync(form, request, cancellation);
    }

    private async Task<DashboardActionResult> SetApprovalAsync(FormValues form, CancellationToken cancellation)
    {
        var request = new SetNetworkRequest { Approval = form.Has("on") };
        var preview = await network.PreviewAsync(request, cancellation);
        return CopyLossPage.Ask(preview, form, "Require approval of nodes?", "approval", "Require approval")
            ?? await SetRulesAsync(form, request, cancellation);
    }

    private static uint ParseCopies(string text) =>
        uint.TryParse(text, out var copies) && copies > 0 ? copies : throw new CommandException(
            ErrorCode.BadCopies, $"'{text}' is not a number of copies: use 1 to 64");

    private async Task<DashboardActionResult> SetRulesAsync(
        FormValues form, SetNetworkRequest request, CancellationToken cancellation) => DashboardActionResult.FromNotes(
        form, "Saved", (await network.SetNetworkAsync(request, cancellation)).Notes, PagePath);

    private Task<DashboardActionResult> AddWebhookAsync(FormValues form, CancellationToken cancellation)
    {
        // The dashboard's password must not be enough to run a program.
        if (NotificationRecipient.Parse(form["url"]) is not { Kind: NotificationChannel.Webhook } webhook)
            throw new CommandException(
                ErrorCode.BadReceiver,
                $"'{UrlPasswordRedactor.Mask(form["url"])}' is not a webhook: give a URL that starts with https://");
        notifications.Add(new AddReceiverRequest { Address = webhook.Address }, user: null);
        return TestAsync(form, webhook.Address, cancellation);
    }

    private async Task<DashboardActionResult> TestAsync(FormValues form, string address, CancellationToken cancellation)
    {
        var tested = (await notifications.TestAsync(new() { Address = address }, cancellation)).Receivers;
        var title = tested.Any(one => one.Problem.Length > 0) ? "The test message failed" : "A test message was sent";
        // Backticks would show the server's answer as a command.
        List<string> notes = [.. tested.Select(one => $"Result: {one.Answer.Replace('`', '"')}")];
        return DashboardActionResult.FromNotes(form, title, notes, PagePath);
    }

    private async Task<DashboardPage> ReadAsync(
        DashboardActionControls controls, FormValues form, CancellationToken cancellation)
    {
        var name = (await labels.ShowLabelsAsync(cancellation)).Name;
        var rules = await network.GetInfoAsync(cancellation);
        return new DashboardPage("Settings", Html.Of($"""
            <h1 class="title">Settings</h1>
            <div class="stack">
            {(rules is { CharterKnown: true } ? RenderRules(rules, controls, form) : Html.None)}
            {RenderAlerts(controls, form)}
            {Html.Card("node", "This node", "", $"""
                {controls.Form("name", "Set the name", "weightswarm labels set --name NAME", _name.Render(form, name))}
                {controls.Link("/limits", "Edit limits", "weightswarm limits")}
                {controls.Link("/password", "Change the password", "weightswarm dashboard password")}
                """)}
            {RenderBackup()}
            </div>
            """))
        { RefreshSeconds = 0 };
    }

    private static Html RenderRules(NetworkInfo rules, DashboardActionControls controls, FormValues form) =>
        Html.Card("rules", "Network", "", $"""
            <p>The target is {rules.Copies} {(rules.Copies == 1 ? "copy" : "copies")} of each model. Copies count
            on {(rules.Approval ? "approved nodes only" : "all nodes")}.</p>
            {(!rules.Founder ? Html.Of($"""<p class="small">Only the founder can change this.</p>""") : Html.Of($"""
                {controls.Form("target", "Set the target", "weightswarm network set --copies N",
                    _copies.Render(form, $"{rules.Copies}"))}
                {(rules.Approval
                    ? controls.Button("approval", "Stop requiring approval", "weightswarm network set --approval off")
                    : controls.Form("approval", "Require approval of nodes", "weightswarm network set --approval on",
                        DashboardActionControls.Hidden("on", "1")))}
                """))}
            """);

    // A webhook's address is a secret, so only the owner sees the list.
    private Html RenderAlerts(DashboardActionControls controls, FormValues form) =>
        Html.Card("alerts", "Alerts", "", $"""
            <p>Hear about a failing disk or a model at risk, through ntfy, Gotify, Slack or another webhook.</p>
            {(!controls.IsOwner ? Html.None : Html.Of($"""
                <ul class="jobs">{Html.Each(notifications.Show().Receivers, RenderRecipient)}</ul>
                """))}
            {controls.Form("add-webhook", "Add the webhook", "weightswarm notify add URL",
                DashboardActionControls.Field("url", "Webhook URL", form["url"]))}
            <p class="small">For ntfy, append <code>{"?tpl=1&t={{.title}}&m={{.message}}"}</code> to the URL.</p>
            """);

    private static Html RenderRecipient(ReceiverInfo recipient) => Html.Of($"""
        <li class="job"><bdi class="path">{recipient.Address}</bdi>
        {(recipient.Problem.Length == 0 ? Html.None
            : Html.Of($"""<p class="why">{ShellCommandMarkup.Plain(recipient.Problem)}</p>"""))}
        <form method="post" action="/do/test-webhook">{DashboardActionControls.Hidden("address", recipient.Address)}
        <button>Send a test</button><button formaction="/do/remove-webhook">Remove</button></form></li>
        """);

    private static Html RenderBackup() => Html.Card("backup", "Backup", "", $"""
        <p>A backup contains this node's keys, so it is made on the command line{ContainerEnvironment.OnHost}. Keep the
        file private, and on another machine.</p>
        {ShellCommandMarkup.Line(ContainerEnvironment.IsCurrent ? ContainerEnvironment.BackupCommand
            : "weightswarm keys backup FOLDER")}
        """);
}
