using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>How to get a model back as plain files.</summary>
internal static class RestoreSection
{
    /// <param name="show">What <c>show</c> says.</param>
    /// <param name="name">What <c>restore</c> finds the model by.</param>
    public static Html Of(ShowReply show, string name) => Html.Of($"""
        <section class="card restore" aria-labelledby="restore">
        <h2 id="restore">Get it back</h2>
        <p>As plain files, each of them checked:</p>
        {Commands.Line($"weightswarm restore {ShellText.Word(name)} FOLDER")}
        {(show.Magnet.Length == 0 ? Html.None : Html.Of($"""
            <p class="small">Without WeightSwarm: <a href="{show.Magnet}">open it in another BitTorrent program</a></p>
            """))}
        </section>
        """);
}
