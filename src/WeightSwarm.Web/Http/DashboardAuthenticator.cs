using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>
/// Signs users in to the local dashboard with a link from the control socket. A link works once, within ten minutes,
/// and sets a cookie valid for 12 hours. Link and cookie carry their expiry time, signed with a secret in the state
/// folder. Thread-safe.
/// </summary>
/// <remarks>Browsers send a cookie to every port of its host, including a port on which another local user listens. The
/// cookie is therefore scoped to a random URL path prefix, under which the whole dashboard is also served.</remarks>
internal sealed class DashboardAuthenticator(StateFolder state, HttpServerPorts ports, Clock clock)
{
    /// <summary>Name of the query parameter that carries the one-time key in a sign-in link.</summary>
    public const string KeyName = "key";

    private const int SecretBytes = 32, ScopeDigits = 32;

    // No model name starts with a tilde.
    private const string ScopePrefix = "/~", PassPurpose = "scoped-pass";
    private const long LinkMs = 10 * 60_000, PassMs = 12 * 3_600_000;

    private readonly Lock _secretLock = new();
    private byte[]? _secret;
    // Invalidates links from earlier runs, since there is no record of which were used.
    private readonly string _run = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));
    private readonly Dictionary<string, long> _used = [];
    private readonly Lock _lock = new();

    // Browsers share cookies among a host's ports, and there may be several daemons.
    private string CookieName => string.Create(CultureInfo.InvariantCulture, $"weightswarm-{ports.Loopback}");

    public string CreateLink() => string.Create(CultureInfo.InvariantCulture,
        $"http://127.0.0.1:{ports.Loopback}/?{KeyName}={Sign($"link-{_run}", clock.Now.UnixMs + LinkMs)}");

    /// <summary>Uses up the key of a sign-in link. Returns false if it is invalid, expired or already used.</summary>
    public bool TryUseLink(string key) => IsValid($"link-{_run}", key, LinkMs) && IsFirstUse(key);

    /// <summary>Creates the random URL path prefix, without a trailing slash, that scopes a session's cookie.</summary>
    public static string CreateScope() =>
        ScopePrefix + RandomNumberGenerator.GetHexString(ScopeDigits, lowercase: true);

    /// <summary>Validates the one-time key from a sign-in link and sets the session cookie.</summary>
    /// <returns>The path that the cookie is scoped to; null if the key is invalid, expired or already used.</returns>
    public string? SignIn(HttpContext context, string key)
    {
        if (!TryUseLink(key)) return null;
        var scope = CreateScope();
        var pass = Sign(PassPurpose, clock.Now.UnixMs + PassMs);
        // Scripts post to /do/ directly, and no page can redirect them to another port.
        foreach (var path in CrossSiteRequestDetector.IsBrowser(context.Request) ? [scope] : new[] { scope, "/do" })
            context.Response.Cookies.Append(CookieName, pass, new CookieOptions
            {
                HttpOnly = true,
                SameSite = SameSiteMode.Strict,
                MaxAge = TimeSpan.FromMilliseconds(PassMs),
                Path = path,
            });
        return scope;
    }

    /// <summary>
    /// Moves the URL's random prefix from the request's Path to its PathBase, so that routes match without it. The
    /// session cookie is valid only under that prefix. Call before routing.
    /// </summary>
    public static void SplitScope(HttpRequest request)
    {
        var (path, end) = (request.Path.Value ?? "", ScopePrefix.Length + ScopeDigits);
        if (path.Length <= end || path[end] != '/' || !path.StartsWith(ScopePrefix, StringComparison.Ordinal)
            || !path[ScopePrefix.Length..end].All(char.IsAsciiHexDigitLower)) return;
        (request.PathBase, request.Path) = (new PathString(path[..end]), new PathString(path[end..]));
    }

    /// <summary>Whether a request comes from a signed-in user, local or remote.</summary>
    public bool IsOwner(HttpRequest request) => DashboardSessions.IsSignedIn(request.HttpContext)
        || (request.Cookies.TryGetValue(CookieName, out var pass) && IsValid(PassPurpose, pass, PassMs));

    private bool IsFirstUse(string key)
    {
        var now = clock.Now.UnixMs;
        lock (_lock)
        {
            foreach (var (old, _) in _used.Where(used => used.Value < now).ToList()) _used.Remove(old);
            return _used.TryAdd(key, now + LinkMs);
        }
    }

    private string Sign(string purpose, long untilMs)
    {
        var text = untilMs.ToString(CultureInfo.InvariantCulture);
        return $"{text}.{Convert.ToHexStringLower(ComputeMac(purpose, text))}";
    }

    private bool IsValid(string purpose, string signed, long lifetimeMs)
    {
        var dot = signed.IndexOf('.', StringComparison.Ordinal);
        if (dot < 0 || !long.TryParse(signed[..dot], CultureInfo.InvariantCulture, out var untilMs)) return false;
        var mac = Encoding.ASCII.GetBytes(signed[(dot + 1)..]);
        var expected = Encoding.ASCII.GetBytes(Convert.ToHexStringLower(ComputeMac(purpose, signed[..dot])));
        // The upper bound rejects tokens issued with the clock ahead, and tolerates small corrections.
        var leftMs = untilMs - clock.Now.UnixMs;
        return CryptographicOperations.FixedTimeEquals(mac, expected) && leftMs > 0 && leftMs <= lifetimeMs + LinkMs;
    }

    private byte[] ComputeMac(string purpose, string text) =>
        HMACSHA256.HashData(GetSecret(), Encoding.ASCII.GetBytes($"{purpose} {text}"));

    // Lazy<T> would keep the error of a full disk until the next start.
    private byte[] GetSecret()
    {
        lock (_secretLock)
        {
            // Other users could forge a cookie, as after a NAS has reset the folder's permissions.
            if (SecretFiles.IsShared(state.WebKeyPath)) _secret = null;
            return _secret ??= ReadOrCreateSecret(state.WebKeyPath);
        }
    }

    private static byte[] ReadOrCreateSecret(string path)
    {
        if (FileMetadata.Read(path) is { Bytes: SecretBytes } && !SecretFiles.IsShared(path))
            return File.ReadAllBytes(path);
        var secret = RandomNumberGenerator.GetBytes(SecretBytes);
        AtomicFile.Write(path, secret, UnixFileMode.UserRead | UnixFileMode.UserWrite, replace: true);
        if (!SecretFiles.IsShared(path)) return secret;
        // This volume keeps nothing private, so sessions last only until the daemon stops.
        File.Delete(path);
        return RandomNumberGenerator.GetBytes(SecretBytes);
    }
}
