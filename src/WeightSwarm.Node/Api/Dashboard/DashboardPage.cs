using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>A dashboard page: its content within the shared layout.</summary>
/// <param name="Title">The browser tab's title, without the product name.</param>
/// <param name="Main">Sections with headings; the first contains the page's h1.</param>
internal sealed record DashboardPage(string Title, Html Main)
{
    /// <summary>Whether the user may make changes.</summary>
    public bool IsOwner { get; init; }

    /// <summary>Whether the user has a remote session, which a button ends.</summary>
    public bool CanSignOut { get; init; }

    public Html Render() => Html.Of($"""
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        <title>{Title} · WeightSwarm</title>
        <link rel="icon" href="{DashboardAssets.GetUrl("icon.svg")}" type="image/svg+xml">
        <link rel="stylesheet" href="{DashboardAssets.GetUrl("page.css")}">
        <script src="{DashboardAssets.GetUrl("page.js")}" defer></script>
        </head>
        <body>
        <a class="skip" href="#main">Skip to content</a>
        <header class="top">
        <a class="brand" href="/"><img src="{DashboardAssets.GetUrl("icon.svg")}" alt="" width="30" height="30"
            >WeightSwarm</a>
        {RenderAccess()}
        </header>
        <p class="silence" role="status" hidden>The node is not responding. This page may be out of date.</p>
        <main id="main" tabindex="-1">
        {Main}
        </main>
        <footer class="foot"><p>WeightSwarm {DaemonVersion.Text}. This page is served by your own machine.</p></footer>
        </body>
        </html>

        """);

    private Html RenderAccess() => CanSignOut
        ? Html.Of($"""
            <form class="reader" method="post" action="{SignInPage.SignOutPath}"><button>Sign out</button></form>
            """)
        : Html.Of($"""
            <p class="reader">{(IsOwner ? Html.Of($"Signed in. You can make changes")
                : Html.Of($"Read-only. Run {ShellCommandMarkup.Inline("`weightswarm open`")} to make changes"))}</p>
            """);
}
