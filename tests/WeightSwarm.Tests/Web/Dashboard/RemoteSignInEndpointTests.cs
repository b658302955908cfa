using System.Net;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Web.Dashboard;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Dashboard;

public sealed class RemoteSignInEndpointTests : IDisposable
{
    private const string Password = "right-password", Own = "http://nas:6893", Foreign = "http://nas:8080";
    private const string SetupKey = "setup-key";

    /// <summary>The status of a request that has reached the dashboard itself.</summary>
    private const int Admitted = StatusCodes.Status204NoContent;

    private readonly TempFolder _folder = new();
    private readonly StateFolder _state;
    private readonly DashboardCredentials _credentials;
    private readonly DashboardSessions _sessions;
    private readonly DashboardAuthenticator _authenticator;
    private readonly PasswordChecker _checker;
    private readonly RemoteSignInEndpoint _endpoint;

    public RemoteSignInEndpointTests()
    {
        _state = StateFolder.Acquire(_folder.Root);
        // One iteration, so that checking the password takes no time.
        var salt = new byte[16];
        var hash = Rfc2898DeriveBytes.Pbkdf2(Password, salt, 1, HashAlgorithmName.SHA256, 32);
        File.WriteAllText(
            _folder.At("dashboard-password.hash"),
            $"pbkdf2-sha256 1 {Convert.ToHexString(salt)} {Convert.ToHexString(hash)}");
        var clock = new Clock(new FakeTimeProvider());
        _credentials = new(
            _state, new(NodeSettings.Read(DaemonConfigSources.Empty), clock, NullLogger<LiveSettings>.Instance));
        _sessions = new(_credentials, _state, clock);
        _authenticator = new(_state, new HttpServerPorts { Loopback = 6892 }, clock);
        _checker = new(new SignInThrottle(clock), new(clock, () => []), NullLogger<PasswordChecker>.Instance);
        _endpoint = new(
            _sessions, _authenticator, _checker, new FirstPasswordEndpoint(_credentials, _sessions),
            NullLogger<RemoteSignInEndpoint>.Instance);
    }

    public void Dispose()
    {
        _checker.Dispose();
        _state.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("GET", "/assets/icon.svg", Admitted)]
    [InlineData("POST", "/assets/icon.svg", 401)]
    [InlineData("GET", "/models", 401)]
    public async Task Stranger_GetsOnlyTheAssets(string method, string url, int status) =>
        Assert.Equal(status, await SendAsync(CreateRequest(method, url)));

    [Theory]
    [InlineData(Password, Own, 200)]
    [InlineData("wrong-password", Own, 401)]
    [InlineData(Password, Foreign, 403)]
    public async Task Password_SignsIn_OnlyIfRightAndFromTheDashboardsForm(string attempt, string origin, int status)
    {
        Assert.Equal(status, await SendAsync(CreateSignIn(attempt, origin)));
        Assert.Equal(status == 200 ? 1 : 0, _sessions.Count);
    }

    [Fact]
    public async Task Password_InABodyThatIsNoForm_IsRefused()
    {
        var context = CreateSignIn(Password, Own);
        context.Request.ContentType = "text/plain";

        Assert.Equal(403, await SendAsync(context));
    }

    [Fact]
    public async Task RightPassword_AfterFiveWrongOnes_MustWait()
    {
        for (var attempt = 0; attempt < 5; attempt++) await SendAsync(CreateSignIn("wrong-password", Own));

        Assert.Equal(429, await SendAsync(CreateSignIn(Password, Own)));
    }

    [Fact]
    public async Task Link_SignsIn_OnceAndOnlyAtTheRoot()
    {
        var query = new Uri(_authenticator.CreateLink()).Query;

        Assert.Equal(401, await SendAsync(CreateRequest("GET", $"/models{query}")));
        Assert.Equal(200, await SendAsync(CreateRequest("GET", $"/{query}")));
        Assert.Equal(403, await SendAsync(CreateRequest("GET", $"/{query}")));
    }

    [Fact]
    public async Task Link_FollowedFromAnotherOrigin_DoesNotMakeItsFormsTrusted()
    {
        var signIn = CreateRequest("GET", $"/{new Uri(_authenticator.CreateLink()).Query}", Foreign);
        await SendAsync(signIn);
        var action = InSessionOf(signIn, CreateRequest("POST", "/do/pause", Foreign));

        Assert.Equal(Admitted, await SendAsync(action));
        Assert.False(DashboardWriteAuthorizer.IsOwnForm(action.Request));
    }

    [Theory]
    [InlineData(Own, 0)]
    [InlineData(Foreign, 1)]
    public async Task SignOut_EndsTheSession_OnlyFromTheDashboardsForm(string origin, int sessionsLeft)
    {
        var signIn = CreateSignIn(Password, Own);
        await SendAsync(signIn);

        await SendAsync(InSessionOf(signIn, CreateRequest("POST", SignInPage.SignOutPath, origin)));

        Assert.Equal(sessionsLeft, _sessions.Count);
    }

    [Theory]
    [InlineData("http", false, false)]
    [InlineData("https", false, true)]
    [InlineData("http", true, true)]
    public void Cookie_IsSecure_IfTheServerOrAProxyUsesHttps(string scheme, bool hasProxy, bool isSecure)
    {
        var context = CreateRequest("GET", "/", hasProxy ? "https://nas" : "");
        context.Request.Scheme = scheme;
        context.Request.Headers["Sec-Fetch-Site"] = "same-origin";

        _sessions.Start(context, _credentials.Password!);

        Assert.Equal(isSecure, Assert.Single(context.Response.GetTypedHeaders().SetCookie).Secure);
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/?key=guess")]
    [InlineData("/assets/icon.svg")]
    public async Task Dashboard_WithoutAPasswordOrASetupLink_IsClosed(string url)
    {
        _credentials.SetPassword(null);

        Assert.Equal(503, await SendAsync(CreateRequest("GET", url)));
    }

    [Theory]
    [InlineData("POST", "same-origin", true)]
    [InlineData("POST", "cross-site", false)]
    [InlineData("GET", "same-origin", false)]
    public async Task SetupLink_SetsThePassword_OnlyFromItsOwnForm(string method, string fetchSite, bool isSet)
    {
        _credentials.SetPassword(null);
        // Only a daemon in a container creates the key.
        typeof(DashboardCredentials).GetField("_setupKey", BindingFlags.Instance | BindingFlags.NonPublic)!
            .SetValue(_credentials, SetupKey);
        var context = CreateRequest(method, $"/?key={SetupKey}", Own, $"password={Password}&repeated={Password}");
        context.Request.Headers["Sec-Fetch-Site"] = fetchSite;

        await SendAsync(context);

        Assert.Equal(isSet, _credentials.Password is not null);
    }

    private static DefaultHttpContext CreateSignIn(string attempt, string origin) =>
        CreateRequest("POST", SignInPage.FormPath, origin, $"password={attempt}");

    [Theory]
    [InlineData("/history?kind=lost", "/history?kind=lost")]
    [InlineData("/models/8e2e56a5", "/models/8e2e56a5")]
    [InlineData("/models/8e2e56a5/zip", "/")]
    [InlineData("//example.org", "/")]
    [InlineData("/models/..", "/")]
    [InlineData("/limits?\r\nSet-Cookie: a=b", "/")]
    public async Task SignIn_LeadsToTheRequestedPage_AndNowhereElse(string requested, string expected)
    {
        var signIn = CreateRequest(
            "POST", $"/sign-in?page={Uri.EscapeDataString(requested)}", form: $"password={Password}");
        await SendAsync(signIn);

        var scope = Assert.Single(signIn.Response.GetTypedHeaders().SetCookie).Path;
        Assert.Equal($"0; url={scope}{expected}", signIn.Response.Headers["Refresh"]);
    }

    private static DefaultHttpContext CreateRequest(string method, string url, string origin = Own, string form = "")
    {
        var uri = new Uri(Own + url);
        var context = new DefaultHttpContext
        {
            Connection = { RemoteIpAddress = IPAddress.Loopback },
            Request =
            {
                Method = method,
                Scheme = uri.Scheme,
                Host = new HostString(uri.Authority),
                Path = uri.AbsolutePath,
                QueryString = new QueryString(uri.Query),
                Headers = { Origin = origin },
                ContentType = "application/x-www-form-urlencoded",
                ContentLength = form.Length,
                Body = new MemoryStream(Encoding.ASCII.GetBytes(form)),
            },
        };
        FormOrigin.SetSite(context, host => host == uri.Host, url: null);
        return context;
    }

    private static DefaultHttpContext InSessionOf(DefaultHttpContext signIn, DefaultHttpContext later)
    {
        var cookie = Assert.Single(signIn.Response.GetTypedHeaders().SetCookie);
        later.Request.PathBase = cookie.Path.Value;
        later.Request.Headers.Cookie = $"{cookie.Name}={cookie.Value}";
        return later;
    }

    private async Task<int> SendAsync(DefaultHttpContext context)
    {
        await _endpoint.HandleAsync(context, _credentials.Password, _ =>
        {
            context.Response.StatusCode = Admitted;
            return Task.CompletedTask;
        });
        return context.Response.StatusCode;
    }
}
