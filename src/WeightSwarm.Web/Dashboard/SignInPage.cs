using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// The sign-in page of the remote dashboard. Strangers can see it, so it does not use the layout of the other pages,
/// which shows the node's version.
/// </summary>
internal static partial class SignInPage
{
    public const string FormPath = "/sign-in", SignOutPath = "/sign-out";

    // Other origins cannot read the page, so the token identifies its form behind any proxy. It grants no access.
    private static readonly string _token = RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>Whether a request has the token of the sign-in form.</summary>
    public static bool HasToken(HttpRequest request) => CryptographicOperations.FixedTimeEquals(
        Encoding.UTF8.GetBytes(request.Query["form"].ToString()), Encoding.UTF8.GetBytes(_token));

    /// <summary>Returns the path and query of the page to show after signing in; "/" by default.</summary>
    private static string GetRequestedPage(HttpRequest request)
    {
        var page = request.Path == FormPath ? $"{request.Query["page"]}"
            : DashboardSignInEndpoint.GetLinkKey(request) is null ? $"{request.Path}{request.QueryString}" : "/";
        return PagePattern().IsMatch(page) ? page : "/";
    }

    /// <summary>Sends the form. <paramref name="error"/> may be empty; backticks in it mark code.</summary>
    public static Task SendFormAsync(HttpContext context, int status, string error)
    {
        // The status requires this header. Browsers show the page if they do not know the scheme.
        if (status == StatusCodes.Status401Unauthorized) context.Response.Headers.WWWAuthenticate = "Form";
        var page = GetRequestedPage(context.Request);
        return SendAsync(context, status, "Sign in", Html.Of($"""
            <section class="answer sign-in"><h1>Sign in</h1>
            {(error.Length == 0 ? Html.None : Html.Of($"""<p role="alert">{ShellCommandMarkup.Inline(error)}</p>"""))}
            <form method="post" action="{$"{FormPath}?form={_token}&page={Uri.EscapeDataString(page)}"}"
                data-page="{page}">
            <label>Password<input type="password" name="password" autocomplete="current-password" required
                autofocus></label>
            <button>Sign in</button>
            </form>
            <p class="small">Forgot it? Run <code>{(ContainerEnvironment.IsCurrent ? $"{ContainerEnvironment.Exec} "
                : "")}weightswarm dashboard password</code> on the node.</p></section>
            """));
    }

    /// <summary>Sends the form with which the holder of a setup key chooses the first password.</summary>
    public static Task SendFirstPasswordFormAsync(HttpContext context, int status, string key, string error) =>
        SendAsync(context, status, "Choose a password", Html.Of($"""
            <section class="answer sign-in"><h1>Choose a password</h1>
            {(error.Length == 0 ? Html.None : Html.Of($"""<p role="alert">{ShellCommandMarkup.Inline(error)}</p>"""))}
            <form method="post" action="{$"/?{DashboardAuthenticator.KeyName}={key}"}">
            <label>Password<input type="password" name="password" autocomplete="new-password" required
                minlength="{DashboardCredentials.MinLength}" autofocus></label>
            <label>Repeat it<input type="password" name="repeated" autocomplete="new-password" required></label>
            <button>Set the password</button>
            </form>
            <p class="small">Use at least {DashboardCredentials.MinLength} characters. Anyone on your LAN who knows the
            password controls this node.</p></section>
            """));

    /// <summary>Reads a submitted form; empty if it is malformed.</summary>
    public static async Task<FormValues> ReadFormAsync(HttpContext context)
    {
        try
        {
            return new FormValues(await context.Request.ReadFormAsync(context.RequestAborted));
        }
        catch (Exception e) when (e is InvalidDataException or IOException or NotSupportedException)
        {
            return FormValues.None;
        }
    }

    /// <summary>Sends a page that redirects to the requested one under the new session's URL prefix.</summary>
    public static Task SendSignedInAsync(HttpContext context, string scope)
    {
        // An HTTP redirect would count as part of a referring site's navigation, and omit the cookie.
        var url = scope + GetRequestedPage(context.Request);
        context.Response.Headers["Refresh"] = $"0; url={url}";
        return SendAsync(context, StatusCodes.Status200OK, "Signed in", Html.Of($"""
            <section class="answer well"><h1>Signed in</h1>
            <p class="lead"><a id="session" href="{url}" data-scope="{scope}/">Continue</a></p></section>
            """));
    }

    private static Task SendAsync(HttpContext context, int status, string title, Html main) =>
        DashboardPageSender.SendHtmlAsync(context, status, Render(title, main).ToString());

    private static Html Render(string title, Html main) => Html.Of($"""
        {DashboardPage.RenderStart(title)}
        <link rel="stylesheet" href="{DashboardAssets.GetUrl("sign-in.css")}">
        <script src="{DashboardAssets.GetUrl("sign-in.js")}" defer></script>
        </head>
        <body>
        <header class="top"><p class="brand"><img src="{DashboardAssets.GetUrl("icon.svg")}" alt="" width="30"
            height="30">WeightSwarm</p></header>
        <main>
        {main}
        </main>
        </body>
        </html>

        """);

    // Another site can link to any path, so this admits neither a download nor a way out of the session's prefix.
    [GeneratedRegex(@"^/(?:[a-z]+|models/[0-9A-Za-z][0-9A-Za-z%@+._-]*)(?:\?[!-~]*)?\z")]
    private static partial Regex PagePattern();
}
