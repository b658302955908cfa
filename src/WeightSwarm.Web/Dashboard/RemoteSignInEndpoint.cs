using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Handles sign-in and sign-out on the remote dashboard. Users sign in with the password or a link from <c>weightswarm
/// open</c>. Until then, they get only the sign-in page and the static assets.
/// </summary>
internal sealed partial class RemoteSignInEndpoint(
    DashboardSessions sessions, DashboardAuthenticator authenticator, SignInThrottle throttle, LanAddressClassifier lan,
    FirstPasswordEndpoint firstPassword, ILogger<RemoteSignInEndpoint> log) : IRemoteSignIn, IDisposable
{
    // Hashing must not take more than one processor from transfers.
    private readonly SemaphoreSlim _hashing = new(1);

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

    public void Dispose() => _hashing.Dispose();

    private async Task SignInWithPasswordAsync(HttpContext context, PasswordHash password)
    {
        if (!DashboardWriteAuthorizer.IsOwnForm(context.Request))
        {
            await SignInPage.SendFormAsync(context, StatusCodes.Status403Forbidden, ExplainForeignForm(context));
            return;
        }
        var attempt = (await SignInPage.ReadFormAsync(context)).GetExact("password");
        if (attempt.Length == 0)
            await SignInPage.SendFormAsync(context, StatusCodes.Status400BadRequest, "Enter the password.");
        else if (throttle.TryAttempt(GetClientKey(context)) is var waitMs and > 0)
        {
            var seconds = (waitMs + 999) / 1000;
            context.Response.Headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
            await SignInPage.SendFormAsync(
                context, StatusCodes.Status429TooManyRequests,
                $"Too many attempts. Try again in {DurationFormatter.Format(seconds * 1000)}, or run "
                + "`weightswarm open` on the node for a link that signs you in now.");
        }
        else if (await MatchesAsync(password, attempt, context.RequestAborted))
            await StartSessionAsync(context, password);
        else
        {
            LogWrongPassword(GetClient(context));
            await SignInPage.SendFormAsync(context, StatusCodes.Status401Unauthorized, "Wrong password.");
        }
    }

    // A key cannot be guessed, so it is not rate-limited, and lets the owner in while a stranger uses up the attempts.
    private Task SignInWithLinkAsync(HttpContext context, PasswordHash password, string key) =>
        authenticator.TryUseLink(key) ? StartSessionAsync(context, password)
        : SignInPage.SendFormAsync(
            context, StatusCodes.Status403Forbidden,
            "This link is no longer valid. A link works once, for ten minutes.");

    private Task StartSessionAsync(HttpContext context, PasswordHash password)
    {
        var client = GetClient(context);
        throttle.OnSignedIn(GetClientKey(context));
        LogSignedIn(client);
        return SignInPage.SendSignedInAsync(context, sessions.Start(context, password));
    }

    private Task SignOutAsync(HttpContext context)
    {
        sessions.End(context);
        DashboardPageSender.Redirect(context, "/");
        return Task.CompletedTask;
    }

    private async Task<bool> MatchesAsync(PasswordHash password, string attempt, CancellationToken cancellation)
    {
        await _hashing.WaitAsync(cancellation);
        try
        {
            return password.Matches(attempt);
        }
        finally
        {
            _hashing.Release();
        }
    }

    // The usual cause is a reverse proxy that is not configured yet.
    internal static string ExplainForeignForm(HttpContext context)
    {
        var (sent, own) =
            (context.Request.Headers.Origin.ToString(), DashboardWriteAuthorizer.GetOrigin(context.Request));
        return sent.Length == 0 || sent == own ? "Use this form to sign in."
            : $"The form was not submitted from {own}. If you use a reverse proxy, run `{Setting.ConfigCommand} set "
                + $"dashboard.proxies --add ADDRESS` (this request came from {GetClient(context)}), and have it send "
                + "the Host, X-Forwarded-For and X-Forwarded-Proto headers.";
    }

    private static IPAddress GetClient(HttpContext context) =>
        LanAddressClassifier.Unmap(context.Connection.RemoteIpAddress!);

    private IPAddress GetClientKey(HttpContext context) => lan.GetClientKey(GetClient(context));

    [LoggerMessage(2915, LogLevel.Information, "Dashboard sign-in from {Client}")]
    private partial void LogSignedIn(IPAddress client);

    [LoggerMessage(2916, LogLevel.Warning, "Wrong dashboard password from {Client}")]
    private partial void LogWrongPassword(IPAddress client);
}
