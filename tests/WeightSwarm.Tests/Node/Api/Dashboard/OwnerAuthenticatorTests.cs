using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Api.Dashboard;

public sealed class OwnerAuthenticatorTests : IDisposable
{
    private const long Minute = 60_000;

    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(1_800_000_000_000);
    private readonly StateFolder _state;
    private readonly OwnerAuthenticator _pass;

    public OwnerAuthenticatorTests()
    {
        _state = StateFolder.Acquire(_folder.Root);
        _pass = Pass();
    }

    public void Dispose()
    {
        _state.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Link_LetsIn_Once()
    {
        var key = KeyOf(_pass.CreateLink());
        var cookie = Enter(key);
        Assert.Contains("httponly", cookie, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("samesite=strict", cookie, StringComparison.OrdinalIgnoreCase);
        Assert.True(_pass.IsOwner(With(cookie)));
        Assert.Equal("", Enter(key));
    }

    [Fact]
    public void Cookie_IsLimitedToAPath_ThatAnotherPortCannotGuess()
    {
        var context = new DefaultHttpContext();
        context.Request.Headers["Sec-Fetch-Site"] = "none";
        var scope = _pass.SignIn(context, KeyOf(_pass.CreateLink()));
        Assert.Matches("^/~[0-9a-f]{32}$", scope);
        Assert.Contains($"path={scope};", Assert.Single(context.Response.Headers.SetCookie), StringComparison.Ordinal);
        Assert.NotEqual(scope, _pass.SignIn(new DefaultHttpContext(), KeyOf(LaterLink())));

        context.Request.Path = $"{scope}/do/pause";
        OwnerAuthenticator.SplitScope(context.Request);
        Assert.Equal((scope, "/do/pause"), (context.Request.PathBase.Value, context.Request.Path.Value));

        string LaterLink()
        {
            _time.UnixMs++;
            return _pass.CreateLink();
        }
    }

    [Fact]
    public void Link_IsVoid_AfterTenMinutes_AndAfterARestart()
    {
        var (late, earlier) = (KeyOf(_pass.CreateLink()), KeyOf(_pass.CreateLink()));
        _time.UnixMs += 10 * Minute;
        Assert.Equal("", Enter(late));
        _time.UnixMs -= 5 * Minute;
        Assert.Null(Pass().SignIn(new DefaultHttpContext(), earlier));
    }

    [Fact]
    public void Cookie_LastsHalfADay_AlsoOverARestart()
    {
        var request = With(Enter(KeyOf(_pass.CreateLink())));
        _time.UnixMs += 11 * 60 * Minute;
        Assert.True(Pass().IsOwner(request));
        _time.UnixMs += 61 * Minute;
        Assert.False(_pass.IsOwner(request));
    }

    [Theory]
    [InlineData("")]
    [InlineData("1900000000000")]
    [InlineData("1900000000000.")]
    [InlineData("1900000000000.0000000000000000000000000000000000000000000000000000000000000000")]
    [InlineData("x.y")]
    public void MadeUpKey_LetsNobodyIn(string key)
    {
        Assert.Equal("", Enter(key));
        Assert.False(_pass.IsOwner(With($"weightswarm-6892={key}")));
        // A link's key is not valid as a cookie.
        Assert.False(_pass.IsOwner(With($"weightswarm-6892={KeyOf(_pass.CreateLink())}")));
    }

    [Fact]
    public void CookieAndLink_IssuedWithTheClockAhead_AreRejected()
    {
        var (request, key) = (With(Enter(KeyOf(_pass.CreateLink()))), KeyOf(_pass.CreateLink()));
        _time.UnixMs -= 365 * 24 * 60 * Minute;
        Assert.False(_pass.IsOwner(request));
        Assert.Equal("", Enter(key));
    }

    [Fact]
    public void Secret_IsReadable_ByItsOwnerAlone()
    {
        _pass.CreateLink();
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_folder.At("web.key")));
    }

    private OwnerAuthenticator Pass() => new(_state, new LocalWebPort { Number = 6892 }, new Clock(_time));

    private static string KeyOf(string link) => link[(link.IndexOf("key=", StringComparison.Ordinal) + 4)..];

    /// <summary>Exchanges a key for a cookie. Returns an empty string if the key is rejected.</summary>
    private string Enter(string key)
    {
        var context = new DefaultHttpContext();
        return _pass.SignIn(context, key) is not null ? context.Response.Headers.SetCookie.ToString() : "";
    }

    private static HttpRequest With(string cookie)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.Cookie = cookie.Split(';')[0];
        return request;
    }
}
