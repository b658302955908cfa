using System.Security.Claims;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>
/// The sessions of the remote dashboard. A session ends after 12 hours, on sign-out, when the password changes or when
/// the daemon stops. Its cookie is scoped to a random path (see <see cref="DashboardAuthenticator"/>), because a NAS
/// runs other web servers under the same host name. Thread-safe.
/// </summary>
internal sealed class DashboardSessions(DashboardCredentials credentials, Clock clock)
{
    /// <summary>The maximum number of sessions; a new one replaces the oldest.</summary>
    public const int MaxSessions = 64;

    private const long LifetimeMs = 12 * 3_600_000;

    private readonly List<Session> _sessions = [];
    private readonly Lock _lock = new();

    private sealed record Session(string Scope, string Secret, PasswordHash Password, Instant Started);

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
        var session = new Session(
            DashboardAuthenticator.CreateScope(), RandomNumberGenerator.GetHexString(64), password, clock.Now);
        lock (_lock)
        {
            _sessions.RemoveAll(old => !IsValid(old));
            if (_sessions.Count == MaxSessions) _sessions.RemoveAt(0);
            _sessions.Add(session);
        }
        var cookie = CreateCookieOptions(context.Request, session.Scope);
        cookie.MaxAge = TimeSpan.FromMilliseconds(LifetimeMs);
        context.Response.Cookies.Append(GetCookieName(session.Scope), session.Secret, cookie);
        return session.Scope;
    }

    /// <summary>Marks the request as signed in and returns true if it belongs to a valid session.</summary>
    public bool Authenticate(HttpContext context)
    {
        var scope = context.Request.PathBase.Value;
        Session? session;
        lock (_lock) session = _sessions.Find(one => one.Scope == scope && IsValid(one));
        if (session is null || !CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(context.Request.Cookies[GetCookieName(session.Scope)] ?? ""),
            Encoding.UTF8.GetBytes(session.Secret))) return false;
        context.User = new ClaimsPrincipal(new ClaimsIdentity("password"));
        return true;
    }

    /// <summary>Ends the session of a signed-in request and deletes its cookie.</summary>
    public void End(HttpContext context)
    {
        var scope = context.Request.PathBase.Value!;
        lock (_lock) _sessions.RemoveAll(session => session.Scope == scope);
        context.Response.Cookies.Delete(GetCookieName(scope), CreateCookieOptions(context.Request, scope));
    }

    // The monotonic clock stops while the machine sleeps, and the wall clock can be set back.
    private bool IsValid(Session session) => session.Password == credentials.Password
        && clock.Now.MonotonicMs - session.Started.MonotonicMs < LifetimeMs
        && clock.Now.UnixMs - session.Started.UnixMs < LifetimeMs;

    // A server on another port could overshadow a cookie whose name it knows.
    private static string GetCookieName(string scope) => $"weightswarm-{scope[^16..]}";

    private static CookieOptions CreateCookieOptions(HttpRequest request, string scope) =>
        new() { HttpOnly = true, SameSite = SameSiteMode.Strict, Secure = request.IsHttps, Path = scope };
}
