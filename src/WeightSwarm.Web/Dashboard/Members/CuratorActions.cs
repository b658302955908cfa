using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Members;

/// <summary>The founder's forms that appoint and remove curators, and their handlers.</summary>
internal sealed class CuratorActions(CuratorCommandHandler curators, MembersPage page) : IHttpRouteProvider
{
    private const string RemoveLabel = "Remove as curator";

    // The end of the year 9999. The network's rules may give a later date.
    private const ulong MaxUnixMs = 253_402_300_799_999;

    private static readonly FormField _scope = new("scope", "Only names that start with", "any name");
    private static readonly FormField _budget = new("budget", "Budget for its models", "no limit");
    private static readonly FormField _days = new("days", "Term in days", "no limit");

    public void Map(WebApplication app)
    {
        app.MapAction(
            "appoint-curator", AppointAsync, (form, stop) => page.ReadAsync(DashboardActionControls.Owner, form, stop));
        app.MapAction("remove-curator", RemoveAsync);
    }

    /// <summary>Describes a curator's limits, and how much it has added.</summary>
    public static string Describe(CuratorInfo curator)
    {
        var end = DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Min(curator.ExpiresMs, MaxUnixMs));
        return $"Curator{(curator.Scope.Length == 0 ? "" : $" of {curator.Scope}*")}: "
            + $"{Plural.Format(curator.Entries, "model")}, {ByteSize.FormatCompact(curator.Bytes)}"
            + (curator.BudgetBytes == 0 ? "" : $" of {ByteSize.FormatCompact(curator.BudgetBytes)}")
            + (curator.OverBudget == 0 ? "" : $"; {curator.OverBudget} over the budget, so not copied")
            + (curator.ExpiresMs == 0 ? "" : string.Create(
                CultureInfo.InvariantCulture, $"; term {(curator.Expired ? "ended" : "ends")} on {end:yyyy-MM-dd}"));
    }

    /// <summary>Renders the form that appoints a node, open and filled in if it was just rejected.</summary>
    public static Html RenderAppointment(MemberInfo member, FormValues rejected)
    {
        var typed = rejected["node"] == member.NodeId ? rejected : FormValues.None;
        return Html.Of($"""
            <details data-key="appoint"{(typed.Has("node") ? Html.Of($" open") : Html.None)}><summary
                >Make it a curator</summary>
            <p class="small">A curator can publish models, decide on proposals and approve nodes. Anyone can choose any
            name, so confirm the node's id with its owner.</p>
            {DashboardActionControls.Owner.Form("appoint-curator", "Appoint", command: "", Html.Of($"""
                {DashboardActionControls.Hidden("node", member.NodeId)}
                {_scope.Render(typed)}{_budget.Render(typed)}{_days.Render(typed)}
                """))}
            </details>
            """);
    }

    public static Html RenderRemoval(CuratorInfo curator) => Html.Of($"""
        <details data-key="remove"><summary>Remove or block</summary>
        <p class="small">You take over its approvals, and the models within its budget. A curator can be blocked only
        once it is removed. If its key was stolen, run this instead, which also undoes what it has signed since:</p>
        {ShellCommandMarkup.Line($"weightswarm network curator remove {curator.NodeId[..12]} --since TIME")}
        {DashboardActionControls.Owner.Form(
            "remove-curator", RemoveLabel, command: "", DashboardActionControls.Hidden("node", curator.NodeId))}
        </details>
        """);

    private async Task<DashboardActionResult> AppointAsync(FormValues form, CancellationToken cancellation)
    {
        var request = new AddCuratorRequest
        {
            Node = form["node"],
            // The page shows a scope with a final asterisk.
            Scope = form[_scope.Name].TrimEnd('*'),
            BudgetBytes = _budget.ReadSize(form),
            TermS = _days.ReadCount(form) * 86_400UL,
        };
        var reply = await curators.AddCuratorAsync(request, cancellation);
        return DashboardActionResult.FromNotes(form, "Appointed", reply.Notes, MembersPage.Path);
    }

    private async Task<DashboardActionResult> RemoveAsync(FormValues form, CancellationToken cancellation)
    {
        var preview = await curators.PreviewRemovalAsync(form["node"], cancellation);
        if (CopyLossPage.Ask(preview, form, "Remove this curator?", "remove-curator", RemoveLabel) is { } question)
            return question;
        var reply = await curators.RemoveCuratorAsync(new() { Node = form["node"] }, cancellation);
        return DashboardActionResult.FromNotes(
            form, "Removed", [NetworkChangeMessages.DescribeCuratorRemoval(reply), .. reply.Notes], MembersPage.Path);
    }
}
