using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Renders the ways to get a model, given by name or id, as plain files.</summary>
internal static class RestoreInstructionsSection
{
    public static Html Render(ShowReply show, string name, DashboardActionControls controls) => Html.Of($"""
        <section class="card restore" aria-labelledby="restore">
        <h2 id="restore">Download</h2>
        {(!controls.IsOwner ? Html.None : Html.Of($"""
            <p class="go"><a class="button" href="{ModelDownloadEndpoint.GetArchiveUrl(show.Model.InfoHashV2)}"
                >Download as ZIP, {ByteSize.Format(show.Model.Bytes)}</a></p>
            <p class="small">Single files are under Files; their downloads can be resumed.</p>
            """))}
        <p>Restore the model as plain, verified files on the node:</p>
        {ShellCommandMarkup.Line($"weightswarm restore {ShellQuoting.Quote(name)} FOLDER")}
        {(show.Magnet.Length == 0 ? Html.None : Html.Of($"""
            <p class="small">Without WeightSwarm: <a href="{show.Magnet}">open it in another BitTorrent client</a></p>
            """))}
        </section>
        """);
}
