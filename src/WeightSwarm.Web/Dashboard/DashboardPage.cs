using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard;

/// <summary>A dashboard page: its content within the shared layout.</summary>
/// <param name="Title">The browser tab's title, without the product name.</param>
/// <param name="Main">Sections with headings; the first contains the page's h1.</param>
internal sealed record DashboardPage(string Title, Html Main)
{
    /// <summary>The time between automatic updates; 0 for none.</summary>
    public int RefreshSeconds { get; init; } = 5;

    /// <summary>An error to show above the page's content; null for none. It determines the HTTP status.</summary>
    public CommandException? Problem { get; init; }

    /// <summary>Whether the user may make changes.</summary>
    public bool IsOwner { get; init; }

    /// <summary>Whether to show the sign-out button, which is for users who are signed in remotely.</summary>
    public bool CanSignOut { get; init; }

    /// <summary>This node's display name; empty if it has none.</summary>
    public string NodeName { get; init; } = "";

    public static DashboardPage FromError(CommandException error, bool isOwner = false) =>
        new("Error", Html.None) { Problem = error, IsOwner = isOwner };

    private Html RenderProblem(Html message) => !Main.IsEmpty
        ? Html.Of($"""<p class="problem" role="alert">{message}</p>{Main}""")
        : Html.Of($"""
            <section class="answer care"><h1>That did not work.</h1>
            <p class="lead">{message}</p>
            <p><a href="/">Back to the overview</a></p></section>
            """);

    /// <summary>Renders the start of a document, leaving its head element open for more styles and scripts.</summary>
    public static Html RenderStart(string title) => Html.Of($"""
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        <title>{title} · WeightSwarm</title>
        <link rel="icon" href="{DashboardAssets.GetUrl("icon.svg")}" type="image/svg+xml">
        <link rel="stylesheet" href="{DashboardAssets.GetUrl("page.css")}">
        """);

    public Html Render() => Html.Of($"""
        {RenderStart(NodeName.Length == 0 ? Title : $"{Title} · {NodeName}")}
        <script src="{DashboardAssets.GetUrl("page.js")}" defer></script>
        </head>
        <body>
        <a class="skip" href="#main">Skip to content</a>
        <header class="top panel">
        <a class="brand" href="/"><img src="{DashboardAssets.GetUrl("icon.svg")}" alt="" width="30" height="30"
            >WeightSwarm <bdi class="small">{NodeName}</bdi></a>
        <nav aria-label="Main"><a href="/">Overview</a><a href="/models">Catalogue</a>
        <a href="/add">Add a model</a><a href="/follow">Follow</a><a href="/members">Nodes</a>
        <a href="/proposals">Proposals</a><a href="/history">History</a><a href="/network">Network</a>
        <a href="/settings">Settings</a></nav>
        {RenderAccess()}
        </header>
        <p class="silence" role="status" hidden></p>
        <main id="main" tabindex="-1" data-refresh="{(Problem is null ? RefreshSeconds : 0)}">
        {(Problem is null ? Main : RenderProblem(ShellCommandMarkup.Sentence(Problem.Message)))}
        </main>
        <footer class="foot"><p>WeightSwarm {DaemonVersion.Text}. This page is served by your own machine.{(
            !ContainerEnvironment.IsCurrent ? Html.None : ShellCommandMarkup.Inline(
                $" Run its commands in the container's console, or after `{ContainerEnvironment.Exec}`."))}</p></footer>
        </body>
        </html>

        """);

    private Html RenderAccess() => CanSignOut
        ? Html.Of($"""
            <form class="reader" method="post" action="{SignInPage.SignOutPath}"><button>Sign out</button></form>
            """)
        : Html.Of($"""
            <p class="reader">{(IsOwner ? Html.Of($"Signed in")
                : Html.Of($"Read-only. Run {ShellCommandMarkup.Inline("`weightswarm open`")} to make changes"))}</p>
            """);
}

/// <summary>The response to a form: a page to show, or else a redirect to a path of the dashboard.</summary>
internal sealed record DashboardActionResult(string Location, DashboardPage? Page)
{
    public static DashboardActionResult Overview { get; } = Redirect("/");

    public static DashboardActionResult Redirect(string path) => new(path, null);

    public static DashboardActionResult Show(DashboardPage page) => new("", page);

    /// <summary>Shows a command's notes with a link to a path, or redirects there if it has none.</summary>
    public static DashboardActionResult FromNotes(
        FormValues form, string title, IReadOnlyCollection<string> notes, string path = "/")
    {
        // Scripts take the redirect to mean success.
        if (notes.Count == 0 || form.IsFromLocalScript) return Redirect(path);
        return Show(new DashboardPage(title, Html.Of($"""
            <section class="answer care"><h1>{title}</h1>
            {Html.Each(notes, note => Html.Of($"""
                <p class="lead">{ShellCommandMarkup.Sentence(note)}</p>
                """))}
            <p><a href="{path}">{(path == "/" ? "Back to the overview" : "Continue")}</a></p></section>
            """)));
    }
}
