using System.Security.Claims;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>
/// The sessions of the remote dashboard. A session ends after 12 hours, on sign-out or when the password changes, but
/// not at a restart. Its cookie is scoped to a random path (see <see cref="DashboardAuthenticator"/>), because a NAS
/// runs other web servers under the same host name. Thread-safe.
/// </summary>
internal sealed class DashboardSessions(DashboardCredentials credentials, StateFolder state, Clock clock)
{
    /// <summary>The maximum number of sessions; a new one replaces the oldest.</summary>
    public const int MaxSessions = 64;

    private const long LifetimeMs = 12 * 3_600_000;

    private readonly List<DashboardSession> _sessions = DashboardSessionFile.Read(state, clock.Now);
    private readonly Lock _lock = new();

    public int Count
    {
        get
        {
            lock (_lock) return _sessions.Count(IsValid);
        }
    }

    /// <summary>Whether <see cref="Authenticate"/> has accepted the request.</summary>
    public static bool IsSignedIn(HttpContext context) => context.User.Identity?.IsAuthenticated == true;

    /// <summary>
    /// Starts a session, sets its cookie and returns the cookie's path. The session is valid only while
    /// <paramref name="password"/>, against which the user was checked, is in force.
    /// </summary>
    public string Start(HttpContext context, PasswordHash password)
    {
        var scope = DashboardAuthenticator.CreateScope();
        Add(context, password, scope);
        return scope;
    }

    /// <summary>Keeps the user who changed the password signed in, under the same path but with a new cookie.</summary>
    public void Renew(HttpContext context, PasswordHash password) =>
        Add(context, password, context.Request.PathBase.Value!);

    /// <summary>Marks the request as signed in and returns true if it belongs to a valid session.</summary>
    public bool Authenticate(HttpContext context)
    {
        // The time that comparing digests takes reveals nothing about a secret.
        var id = ReadId(context.Request);
        DashboardSession? session;
        lock (_lock) session = _sessions.Find(one => one.Id == id && IsValid(one));
        if (session is null) return false;
        context.User = new ClaimsPrincipal(new ClaimsIdentity("password"));
        FormOrigin.SetProven(context, session.Origin);
        return true;
    }

    /// <summary>Ends the session of a signed-in request and deletes its cookie.</summary>
    public void End(HttpContext context)
    {
        var (scope, id) = (context.Request.PathBase.Value!, ReadId(context.Request));
        lock (_lock)
        {
            _sessions.RemoveAll(session => session.Id == id);
            DashboardSessionFile.Write(state, _sessions);
        }
        context.Response.Cookies.Delete(GetCookieName(scope), CreateCookieOptions(context.Request, scope));
    }

    private void Add(HttpContext context, PasswordHash password, string scope)
    {
        var secret = RandomNumberGenerator.GetHexString(64);
        var origin = FormOrigin.IsOwn(context.Request) ? FormOrigin.GetSent(context.Request) : "";
        lock (_lock)
        {
            _sessions.RemoveAll(old => !IsValid(old));
            if (_sessions.Count >= MaxSessions) _sessions.RemoveAt(0);
            _sessions.Add(new(Digest(scope + secret), Digest(password.ToString()), clock.Now, origin));
            DashboardSessionFile.Write(state, _sessions);
        }
        var cookie = CreateCookieOptions(context.Request, scope);
        cookie.MaxAge = TimeSpan.FromMilliseconds(LifetimeMs);
        // A proxy that is not configured hides that the browser uses HTTPS.
        cookie.Secure |= origin.StartsWith("https:", StringComparison.Ordinal);
        context.Response.Cookies.Append(GetCookieName(scope), secret, cookie);
    }

    private static string? ReadId(HttpRequest request) => request.PathBase.Value is { Length: > 0 } scope
        ? Digest(scope + request.Cookies[GetCookieName(scope)]) : null;

    private static string Digest(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    // The monotonic clock stops while the machine sleeps, and the wall clock can be set back.
    private bool IsValid(DashboardSession session) =>
        credentials.Password is { } password && session.PasswordId == Digest(password.ToString())
        && clock.Now.MonotonicMs - session.Started.MonotonicMs < LifetimeMs
        && clock.Now.UnixMs - session.Started.UnixMs < LifetimeMs;

    // A server on another port could overshadow a cookie whose name it knows.
    private static string GetCookieName(string scope) => $"weightswarm-{scope[^16..]}";

    private static CookieOptions CreateCookieOptions(HttpRequest request, string scope) =>
        new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = request.IsHttps, Path = scope };
}
