using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Handles sign-in and sign-out on the remote dashboard. Users sign in with the password or a link from <c>weightswarm
/// open</c>. Until then, they get only the sign-in page and the static assets.
/// </summary>
internal sealed partial class RemoteSignInEndpoint(
    DashboardSessions sessions, DashboardAuthenticator authenticator, PasswordChecker checker,
    FirstPasswordEndpoint firstPassword, ILogger<RemoteSignInEndpoint> log) : IRemoteSignIn
{
    public Task HandleAsync(HttpContext context, PasswordHash? password, RequestDelegate next)
    {
        var request = context.Request;
        var (isGet, isPost) = (HttpMethods.IsGet(request.Method), HttpMethods.IsPost(request.Method));
        var isAsset = isGet && request.Path.Value?.Split('/') is ["", "assets", { Length: > 0 }];
        if (isAsset && (password is not null || firstPassword.IsOpen)) return next(context);
        if (password is null) return firstPassword.HandleAsync(context);
        if (isPost && request.Path == SignInPage.FormPath) return SignInWithPasswordAsync(context, password);
        if (DashboardSignInEndpoint.GetLinkKey(request) is { } key) return SignInWithLinkAsync(context, password, key);
        if (!sessions.Authenticate(context))
            return SignInPage.SendFormAsync(
                context, StatusCodes.Status401Unauthorized,
                isPost ? "You are not signed in, so nothing was changed." : "");
        return isPost && request.Path == SignInPage.SignOutPath && DashboardWriteAuthorizer.IsOwnForm(request)
            ? SignOutAsync(context) : next(context);
    }

    private async Task SignInWithPasswordAsync(HttpContext context, PasswordHash password)
    {
        if (SignInPage.HasToken(context.Request)) FormOrigin.SetProven(context, FormOrigin.GetSent(context.Request));
        if (!DashboardWriteAuthorizer.IsOwnForm(context.Request))
        {
            await SignInPage.SendFormAsync(context, StatusCodes.Status403Forbidden, ExplainForeignForm(context));
            return;
        }
        var attempt = (await SignInPage.ReadFormAsync(context)).GetExact("password");
        if (await checker.CheckAsync(context, password, attempt) is { } rejection)
            await SignInPage.SendFormAsync(context, rejection.Status, rejection.Message);
        else await StartSessionAsync(context, password);
    }

    // A key cannot be guessed, so it is not rate-limited, and lets the owner in while a stranger uses up the attempts.
    private Task SignInWithLinkAsync(HttpContext context, PasswordHash password, string key) =>
        authenticator.TryUseLink(key) ? StartSessionAsync(context, password)
        : SignInPage.SendFormAsync(
            context, StatusCodes.Status403Forbidden,
            "This link is no longer valid. A link works once, for ten minutes.");

    private Task StartSessionAsync(HttpContext context, PasswordHash password)
    {
        var client = PasswordChecker.GetClient(context);
        checker.ClearAttempts(context);
        LogSignedIn(client);
        return SignInPage.SendSignedInAsync(context, sessions.Start(context, password));
    }

    private Task SignOutAsync(HttpContext context)
    {
        sessions.End(context);
        DashboardPageSender.Redirect(context, "/");
        return Task.CompletedTask;
    }

    // The usual cause is a reverse proxy that is not configured yet. The sender's origin is not suggested as the URL,
    // because it may be a hostile site's.
    internal static string ExplainForeignForm(HttpContext context)
    {
        var (sent, own) = (context.Request.Headers.Origin.ToString(), FormOrigin.GetSeen(context.Request));
        return sent.Length == 0 || sent == own ? "Use this form to sign in."
            : $"The form was not submitted from {own}. Try again here. If that fails behind a reverse proxy, run "
                + $"`{Setting.ConfigCommand} set dashboard.url URL` with this site's address and port, and "
                + $"`{Setting.ConfigCommand} set dashboard.proxies --add ADDRESS` (this request came from "
                + $"{PasswordChecker.GetClient(context)}).";
    }

    [LoggerMessage(2915, LogLevel.Information, "Dashboard sign-in from {Client}")]
    private partial void LogSignedIn(IPAddress client);
}
