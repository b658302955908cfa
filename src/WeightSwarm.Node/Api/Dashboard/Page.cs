using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>A page of the dashboard: what all pages share around what is its own.</summary>
/// <param name="Title">Of the browser's tab, without the product's name.</param>
/// <param name="Main">Sections with headings; the first has the page's h1.</param>
internal sealed record Page(string Title, Html Main)
{
    /// <summary>Whether the reader may change things here.</summary>
    public bool IsOwner { get; init; }

    /// <summary>The whole document.</summary>
    public Html Whole() => Html.Of($"""
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="color-scheme" content="light dark">
        <title>{Title} · WeightSwarm</title>
        <link rel="icon" href="{PageAssets.AddressOf("icon.svg")}" type="image/svg+xml">
        <link rel="stylesheet" href="{PageAssets.AddressOf("page.css")}">
        <script src="{PageAssets.AddressOf("page.js")}" defer></script>
        </head>
        <body>
        <a class="skip" href="#main">Skip to the content</a>
        <header class="top">
        <a class="brand" href="/"><img src="{PageAssets.AddressOf("icon.svg")}" alt="" width="30" height="30"
            >WeightSwarm</a>
        <p class="reader">{(IsOwner ? Html.Of($"You may change things here")
            : Html.Of($"Looking only. {Commands.In("`weightswarm open`")} brings buttons"))}</p>
        </header>
        <p class="silence" role="status" hidden>The node does not answer. What stands here is from before.</p>
        <main id="main" tabindex="-1">
        {Main}
        </main>
        <footer class="foot"><p>WeightSwarm {DaemonVersion.Text}. This page comes from your own machine.</p></footer>
        </body>
        </html>

        """);
}
