using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Http;

namespace WeightSwarm.Node.Api.Dashboard.Donating;

/// <summary>Serves /donate, the form on which the owner chooses a folder and how much space to donate.</summary>
internal sealed class DonatePage(DonatableFolderFinder folders, DashboardAuthenticator auth) : IHttpRouteProvider
{
    public void Map(WebApplication app) => app.MapGet("/donate", context => DashboardPageSender.SendAsync(
        context,
        async _ => await ReadAsync(new DashboardActionControls(auth.IsOwner(context.Request)), FormValues.None)));

    public async Task<DashboardPage> ReadAsync(DashboardActionControls controls, FormValues form)
    {
        var permitted = controls.IsOwner ? await folders.ListAsync() : [];
        var chosen = permitted.Count == 1 ? permitted[0].Path : form.GetExact("path");
        return new DashboardPage("Donate space", Html.Of($"""
            <h1 class="title">Donate space</h1>
            <div class="stack">
            <section class="card" aria-label="Folder and size">
            <p>The network fills donated space with copies. You can take it back at any time.</p>
            {controls.Form("donate", "Donate", "weightswarm donate 500GB", Html.Of($"""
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
        { IsOwner = controls.IsOwner, RefreshSeconds = 0 };
    }

    private static Html RenderChoice(DonatableFolder folder, bool isChosen) => Html.Of($"""
        <label class="choice"><input type="radio" name="path" value="{folder.Path}" required{(
            isChosen ? Html.Of($" checked") : Html.None)}>
        <span><bdi class="path">{folder.Path}</bdi><span class="small">Space for {ByteSize.Format(folder.MaxBytes)}{(
            folder.QuotaBytes > 0 ? $"; {ByteSize.Format(folder.QuotaBytes)} donated now" : "")}</span></span></label>
        """);
}
