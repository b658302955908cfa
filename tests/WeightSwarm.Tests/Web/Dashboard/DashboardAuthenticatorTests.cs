using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Dashboard;

public sealed class DashboardAuthenticatorTests : IDisposable
{
    private const long Minute = 60_000;

    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(1_800_000_000_000);
    private readonly StateFolder _state;
    private readonly DashboardAuthenticator _authenticator;

    public DashboardAuthenticatorTests()
    {
        _state = StateFolder.Acquire(_folder.Root);
        _authenticator = CreateAuthenticator();
    }

    public void Dispose()
    {
        _state.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Link_SignsInOnlyOnce()
    {
        var key = GetKey(_authenticator.CreateLink());
        var cookie = SignIn(key);
        Assert.Contains("httponly", cookie, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("samesite=strict", cookie, StringComparison.OrdinalIgnoreCase);
        Assert.True(_authenticator.IsOwner(CreateRequest(cookie)));
        Assert.Equal("", SignIn(key));
    }

    [Fact]
    public void Cookie_IsLimitedToAPath_ThatAnotherPortCannotGuess()
    {
        var context = new DefaultHttpContext();
        context.Request.Headers["Sec-Fetch-Site"] = "none";
        var scope = _authenticator.SignIn(context, GetKey(_authenticator.CreateLink()));
        Assert.Matches("^/~[0-9a-f]{32}$", scope);
        Assert.Contains($"path={scope};", Assert.Single(context.Response.Headers.SetCookie), StringComparison.Ordinal);
        Assert.NotEqual(scope, _authenticator.SignIn(new DefaultHttpContext(), GetKey(CreateLaterLink())));

        context.Request.Path = $"{scope}/do/pause";
        DashboardAuthenticator.SplitScope(context.Request);
        Assert.Equal((scope, "/do/pause"), (context.Request.PathBase.Value, context.Request.Path.Value));

        string CreateLaterLink()
        {
            _time.UnixMs++;
            return _authenticator.CreateLink();
        }
    }

    [Fact]
    public void Link_Expires_AfterTenMinutesOrARestart()
    {
        var (late, earlier) = (GetKey(_authenticator.CreateLink()), GetKey(_authenticator.CreateLink()));
        _time.UnixMs += 10 * Minute;
        Assert.Equal("", SignIn(late));
        _time.UnixMs -= 5 * Minute;
        Assert.Null(CreateAuthenticator().SignIn(new DefaultHttpContext(), earlier));
    }

    [Fact]
    public void Cookie_LastsTwelveHours_AcrossRestarts()
    {
        var request = CreateRequest(SignIn(GetKey(_authenticator.CreateLink())));
        _time.UnixMs += 11 * 60 * Minute;
        Assert.True(CreateAuthenticator().IsOwner(request));
        _time.UnixMs += 61 * Minute;
        Assert.False(_authenticator.IsOwner(request));
    }

    [Theory]
    [InlineData("")]
    [InlineData("1900000000000")]
    [InlineData("1900000000000.")]
    [InlineData("1900000000000.0000000000000000000000000000000000000000000000000000000000000000")]
    [InlineData("x.y")]
    public void ForgedKey_IsRejected(string key)
    {
        Assert.Equal("", SignIn(key));
        Assert.False(_authenticator.IsOwner(CreateRequest($"weightswarm-6892={key}")));
        // A link's key is not valid as a cookie.
        Assert.False(_authenticator.IsOwner(CreateRequest($"weightswarm-6892={GetKey(_authenticator.CreateLink())}")));
    }

    [Fact]
    public void CookieAndLink_IssuedWithTheClockAhead_AreRejected()
    {
        var (request, key) =
            (CreateRequest(SignIn(GetKey(_authenticator.CreateLink()))), GetKey(_authenticator.CreateLink()));
        _time.UnixMs -= 365 * 24 * 60 * Minute;
        Assert.False(_authenticator.IsOwner(request));
        Assert.Equal("", SignIn(key));
    }

    [Fact]
    public void Secret_IsReadableOnlyByItsOwner()
    {
        _authenticator.CreateLink();
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_folder.At("web.key")));
    }

    [Fact]
    public void Secret_ThatOtherUsersCouldRead_IsReplaced()
    {
        var request = CreateRequest(SignIn(GetKey(_authenticator.CreateLink())));

        File.SetUnixFileMode(_state.WebKeyPath, UnixFileMode.UserRead | UnixFileMode.OtherRead);

        Assert.False(_authenticator.IsOwner(request));
    }

    [Fact]
    public void Secret_ThatWasTruncated_IsReplaced()
    {
        _authenticator.CreateLink();
        File.WriteAllBytes(_state.WebKeyPath, []);

        CreateAuthenticator().CreateLink();

        Assert.Equal(32, File.ReadAllBytes(_state.WebKeyPath).Length);
    }

    [Theory]
    [InlineData("/~0123456789abcdef0123456789abcdef0/do")]
    [InlineData("/x0123456789abcdef0123456789abcdef/do")]
    [InlineData("/~0123456789abcdef0123456789abcde\"/do")]
    public void Path_WithAMalformedScope_IsNotSplit(string path)
    {
        var request = new DefaultHttpContext { Request = { Path = path } }.Request;

        DashboardAuthenticator.SplitScope(request);

        Assert.False(request.PathBase.HasValue);
    }

    private DashboardAuthenticator CreateAuthenticator() =>
        new(_state, new HttpServerPorts { Loopback = 6892 }, new Clock(_time));

    private static string GetKey(string link) => link[(link.IndexOf("key=", StringComparison.Ordinal) + 4)..];

    /// <summary>Exchanges a key for a cookie. Returns an empty string if the key is rejected.</summary>
    private string SignIn(string key)
    {
        var context = new DefaultHttpContext();
        return _authenticator.SignIn(context, key) is not null ? context.Response.Headers.SetCookie.ToString() : "";
    }

    private static HttpRequest CreateRequest(string cookie)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.Cookie = cookie.Split(';')[0];
        return request;
    }
}
