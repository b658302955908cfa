using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Donating;

/// <summary>Serves /donate, and handles the forms that donate disk space or take it back.</summary>
internal sealed class DonatePage(
    DonatedSpaceHandler donations, DonationReporter reporter, DonatableFolderFinder folders) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapPage("/donate", (_, controls) => ReadAsync(controls, FormValues.None));
        app.MapAction("donate", DonateAsync, (form, _) => ReadAsync(DashboardActionControls.Owner, form));
        app.MapAction("take-back", (form, stop) => ChangeAsync(form, form.GetExact("path"), new(0, 0), stop));
    }

    private async Task<DashboardPage> ReadAsync(DashboardActionControls controls, FormValues form)
    {
        var permitted = controls.IsOwner ? await folders.ListAsync() : [];
        var chosen = permitted.Count == 1 ? permitted[0].Path : form.GetExact("path");
        return new DashboardPage("Donate space", Html.Of($"""
            <h1 class="title">Donate space</h1>
            <div class="stack">
            <section class="card" aria-label="Folder and size">
            <p>The network fills donated space with copies. You can stop donating at any time.</p>
            {controls.Form("donate", "Donate", "weightswarm donate SIZE FOLDER", Html.Of($"""
                <fieldset><legend>Folder</legend>
                {Html.Each(permitted, folder => RenderChoice(folder, folder.Path == chosen))}</fieldset>
                {DashboardActionControls.Field("size", "Total size in this folder", form["size"], "500 GB")}
                """))}
            <p class="small">Only disks that the node may write to are listed. To use another folder, run
            {ShellCommandMarkup.Inline("`weightswarm donate SIZE FOLDER`")} on the node. In a container, mount it as a
            volume.</p>
            </section>
            </div>
            """))
        // Polling would keep idle disks from spinning down.
        { RefreshSeconds = 0 };
    }

    private static Html RenderChoice(DonatableFolder folder, bool isChosen) => Html.Of($"""
        <label class="choice"><input type="radio" name="path" value="{folder.Path}" required{(
            isChosen ? Html.Of($" checked") : Html.None)}>
        <span><bdi class="path">{folder.Path}</bdi><span class="small">Space for {ByteSize.Format(folder.MaxBytes)}{(
            folder.QuotaBytes > 0 ? $"; {ByteSize.Format(folder.QuotaBytes)} donated now" : "")}</span></span></label>
        """);

    private Task<DashboardActionResult> DonateAsync(FormValues form, CancellationToken cancellation) =>
        DonationSize.Parse(form["size"], out _) is { Bytes: > 0 } size
            ? ChangeAsync(form, form.IsFromLocalScript ? form["path"] : form.GetExact("path"), size, cancellation)
            : throw CommandException.Usage(
                ErrorCode.BadSize, $"'{form["size"]}' is not a valid size: use a value such as 500 GB, 1.5 TB or 50%");

    /// <summary>
    /// Browsers and remote users may choose only folders from <see cref="DonatableFolderFinder"/>. A local script may
    /// name any: one that can sign in has access to the control socket, and so could run <c>donate</c> itself.
    /// </summary>
    private async Task<DashboardActionResult> ChangeAsync(
        FormValues form, string path, DonationSize size, CancellationToken cancellation)
    {
        var isPermitted = form.IsFromLocalScript || path.Length == 0
            || reporter.ListDonations().Any(donation => donation.Path == path)
            || (await folders.ListAsync()).Any(folder => folder.Path == path);
        if (!isPermitted)
            throw new CommandException(
                CommandExitCode.Refused, ErrorCode.NotPermitted,
                $"'{path}' is not one of the folders that the dashboard may donate: choose a listed one, or run " +
                "`weightswarm donate SIZE FOLDER` on the node");
        var reply = await donations.DonateAsync(
            new DonateRequest { Bytes = size.Bytes, Share = size.Share, Path = path }, cancellation);
        return DashboardActionResult.FromNotes(form, "Done, with a warning", [.. reply.Warnings, .. reply.Advice]);
    }
}
