using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Renders instructions for restoring a model, given by name or id, as plain files.</summary>
internal static class RestoreInstructionsSection
{
    public static Html Render(ShowReply show, string name) => Html.Of($"""
        <section class="card restore" aria-labelledby="restore">
        <h2 id="restore">Restore</h2>
        <p>Restore the model as plain, verified files:</p>
        {ShellCommandMarkup.Line($"weightswarm restore {ShellQuoting.Quote(name)} FOLDER")}
        {(show.Magnet.Length == 0 ? Html.None : Html.Of($"""
            <p class="small">Without WeightSwarm: <a href="{show.Magnet}">open it in another BitTorrent client</a></p>
            """))}
        </section>
        """);
}
