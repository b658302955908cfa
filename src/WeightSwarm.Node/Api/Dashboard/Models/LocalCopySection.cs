using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Dashboard.Sections;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Renders the controls for this node's copy of a model: pin, remove, and undo a removal.</summary>
internal static class LocalCopySection
{
    /// <summary>
    /// <paramref name="name"/> identifies the model in suggested commands. If the user has removed the model,
    /// <paramref name="removalRule"/> is the number of the rule that stops this node from fetching it again.
    /// </summary>
    public static Html Render(ModelInfo model, string name, int? removalRule, DashboardActionControls controls)
    {
        var id = DashboardActionControls.Hidden("model", model.InfoHashV2);
        return Html.Of($"""
            <section class="card local" aria-labelledby="local">
            <h2 id="local">On this node</h2>
            {(removalRule is { } rule ? Html.Of($"""
                <p>You removed this model, so this node does not fetch it.{(model.SlicesHeld == 0 ? ""
                    : " Its parts stay here until other nodes have enough audited copies.")}</p>
                {controls.Form("allow", "Allow it again", $"weightswarm accept {rule}", id)}
                """) : model.Pinned ? Html.Of($"""
                <p>Pinned: this node keeps a whole copy. Unpinning deletes nothing.</p>
                {controls.Form("unpin", "Unpin", $"weightswarm unpin {ShellQuoting.Quote(name)}", id)}
                """) : Html.Of($"""
                <p>Pin it to keep a whole copy here, however many other nodes have one.</p>
                {controls.Form("pin", "Pin", $"weightswarm pin {ShellQuoting.Quote(name)}", id)}
                """))}
            {(model.SlicesHeld > 0 || model.Pinned ? ModelList.RenderRemoveButton(model, controls) : Html.None)}
            </section>
            """);
    }
}
