using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Donating;

/// <summary>Renders the pages that ask before a donated folder is changed.</summary>
internal static class DonationReviewPage
{
    private const int MaxNamed = 20;

    /// <summary>Renders a question with one form, which posts <paramref name="body"/> to the route.</summary>
    public static DashboardPage Render(string question, string route, string label, Html body) =>
        new(label, Html.Of($"""
            <h1 class="title">{question}</h1>
            <div class="stack">
            <div class="card">{DashboardActionControls.Owner.Form(route, label, command: "", body)}</div>
            <p><a href="/">Back to the overview</a></p>
            </div>
            """))
        { RefreshSeconds = 0 };

    public static DashboardPage RenderDonation(string path, string size) =>
        Render("Donate this folder?", "donate", "Donate", Html.Of($"{RenderFolder(path)}{RenderSize(size)}"));

    public static DashboardPage RenderTakeOver(string path, string size) =>
        Render("Take over this folder?", "take-over", "Take over the folder", Html.Of($"""
            {RenderFolder(path)}
            <p>This node adopts the folder with the models in it, which count as copies once they are verified.
            Nothing is deleted. Do this only if no other node uses the folder any more.</p>
            {RenderSize(size)}
            """));

    public static DashboardPage RenderStop(string path) =>
        Render("Stop donating this folder?", "take-back", "Stop donating", Html.Of($"""
            {RenderFolder(path)}
            <p>Its copies move to your other donated folders or to other nodes, and are deleted here once those have
            been checked. If nobody can take them, they stay, and you choose what to do.</p>
            """));

    public static DashboardPage RenderForget(string path, IReadOnlyList<string> lost) =>
        Render("Forget this disk?", "forget-disk", "Forget this disk", Html.Of($"""
            {RenderFolder(path)}
            {(lost.Count == 0 ? Html.None : Html.Of($"""
                <p class="loss"><bdi>{SentenceFormatter.JoinWithAnd(lost, MaxNamed)}</bdi> would then be lost.</p>
                """))}
            <p>The copies on it stop counting, and a model that has no other copy is reported as lost. No file is
            deleted: if the disk comes back, donate the folder again to serve its models.</p>
            """));

    private static Html RenderFolder(string path) =>
        Html.Of($"""<p class="path"><bdi>{path}</bdi></p>{DashboardActionControls.Hidden("path", path)}""");

    private static Html RenderSize(string size) =>
        DashboardActionControls.Field("size", "Total size in this folder", size, "500 GB");
}
