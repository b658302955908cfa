namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>The response to a form: a page to show, or else a redirect to a path of the dashboard.</summary>
internal sealed record DashboardActionResult(string Location, DashboardPage? Page)
{
    public static DashboardActionResult Overview { get; } = Redirect("/");

    public static DashboardActionResult Redirect(string path) => new(path, null);

    public static DashboardActionResult Show(DashboardPage page) => new("", page);
}
