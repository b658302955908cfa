using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Donating;

/// <summary>Renders the pages that ask before a donated folder is changed.</summary>
internal static class DonationReviewPage
{
    /// <summary>The field that confirms a smaller size. It has the size in bytes that the owner was shown.</summary>
    public const string ShrinkField = "shrink-from";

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

    /// <summary>Asks whether a size below the donated one is the new total, or is to be added.</summary>
    public static DashboardPage RenderShrinking(DonationInfo donation, long bytes)
    {
        var (now, excess) = ((long)donation.QuotaBytes, (long)(donation.UsedBytes - donation.TrashBytes) - bytes);
        var (smaller, larger) = (ByteSize.FormatExact(bytes), ByteSize.FormatExact(now + bytes));
        Html RenderAnswer(string label, string size) => DashboardActionControls.Owner.Form(
            "donate", label, command: "", Html.Of($"""
                {DashboardActionControls.Hidden("path", donation.Path)}{DashboardActionControls.Hidden("size", size)}
                {DashboardActionControls.Hidden(ShrinkField, $"{now}")}
                """));
        return new("Donate less", Html.Of($"""
            <h1 class="title">Donate less than now?</h1>
            <div class="stack"><div class="card">
            <p>You donate {ByteSize.FormatExact(now)} in <bdi class="path">{donation.Path}</bdi>.</p>
            {(excess <= 0 ? Html.Of($"<p>The copies that it has now fit in {smaller}.</p>") : Html.Of($"""
                <p class="loss">With {smaller}, at least {ByteSize.Format(excess)} of copies must leave this folder.
                Where no other disk or node has room, models keep fewer copies. You are asked before a model is left
                with only one.</p>
                """))}
            {RenderAnswer($"Lower it to {smaller}", smaller)}
            {RenderAnswer($"Add {smaller}, for a total of {larger}", larger)}
            </div><p><a href="/">Cancel</a></p></div>
            """));
    }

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
