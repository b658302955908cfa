using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Platform.Runtime;

public sealed class ProxySettingsTests
{
    private static readonly Uri _hub = new("https://hub.example.org/api");

    [Theory]
    [InlineData("proxy:3128", "http://proxy:3128", "", "")]
    [InlineData(" HTTP://me:p%40ss@proxy:3128/ ", "http://proxy:3128", "me", "p@ss")]
    [InlineData("https://me:p@s:s/#@proxy", "https://proxy", "me", "p@s:s/#")]
    [InlineData("socks5h://[::1]", "socks5://[::1]:1080", "", "")]
    public void Parse_SeparatesCredentialsFromAddress(string text, string address, string user, string password)
    {
        var proxy = ProxyEndpoint.Parse(text)!;
        Assert.Equal((address, user, password), (proxy.ToString(), proxy.User, proxy.Password));
    }

    [Theory]
    [InlineData("ftp://me:secret@proxy")]
    [InlineData("http://me:secret")]
    [InlineData("http://me:secret@")]
    [InlineData("http://me:secret@proxy/proxy.pac")]
    public void InvalidProxy_IsReportedWithoutItsValue(string text)
    {
        var error = Assert.Throws<FormatException>(() => new ProxySettings { Caller = Create(text) }.Select(_hub));
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("*", "https://hub.example.org", true)]
    [InlineData("a.test, example.org", "https://hub.example.org", true)]
    [InlineData(".EXAMPLE.org", "https://example.org", true)]
    [InlineData("*.example.org:443", "https://hub.example.org", true)]
    [InlineData("example.org:8443", "https://hub.example.org", false)]
    [InlineData("ample.org,.", "https://example.org", false)]
    [InlineData("10.0.0.0/8", "http://10.1.2.3:81", true)]
    [InlineData("10.1.2.3:82,2.3", "http://10.1.2.3:81", false)]
    [InlineData("fd00::1", "http://[fd00::1]", true)]
    [InlineData("", "http://localhost:81", true)]
    [InlineData("", "http://127.0.0.2", true)]
    public void NoProxy_SelectsDirectConnections(string noProxy, string url, bool isDirect) => Assert.Equal(
        isDirect, new ProxySettings { Caller = Create("proxy:1", noProxy) }.Select(new Uri(url)) is null);

    [Fact]
    public void Variables_PreferLowerCase_AndFallBackToAllProxy()
    {
        var variables = ProxyEnvironmentVariables.FromEnvironment(name => name switch
        {
            "https_proxy" => "lower",
            "HTTPS_PROXY" => "upper",
            "http_proxy" => "",
            "ALL_PROXY" => "all",
            "NO_PROXY" => "direct",
            _ => null,
        });
        Assert.Equal(new ProxyEnvironmentVariables("lower", "all", "direct"), variables);
    }

    [Fact]
    public void Precedence_IsCallerThenConfigurationThenDaemonVariables()
    {
        var settings = new ProxySettings { Inherited = Create("inherited") };
        Assert.Equal("http://inherited", $"{settings.Select(_hub)}");
        settings = settings with { Configured = Create("configured") };
        Assert.True(settings.Select(_hub)!.IsConfigured);
        Assert.Null((settings with { Caller = Create("", "example.org") }).Select(_hub));
        settings = settings with { Caller = Create("caller"), Inherited = Create("inherited", "*") };
        Assert.Equal(("http://caller", false), ($"{settings.Select(_hub)}", settings.Select(_hub)!.IsConfigured));
        Assert.Null((settings with { Configured = Create("", "example.org") }).Select(_hub));
    }

    [Fact]
    public void StoredProxy_HasNoPassword_AndUsesTheDaemonsPasswordForTheSameProxy()
    {
        var given = Create("http://me:secret@proxy:1");
        var settings = new ProxySettings { Caller = given.WithoutCredentials(), Inherited = given };
        Assert.Equal(Create("http://proxy:1"), settings.Caller);
        Assert.Equal("secret", settings.Select(_hub)!.Password);
        Assert.Equal("", (settings with { Caller = Create("other:1") }).Select(_hub)!.Password);
        Assert.DoesNotContain("secret", settings.ToString(), StringComparison.Ordinal);
    }

    private static ProxyEnvironmentVariables Create(string proxy, string noProxy = "") => new(proxy, proxy, noProxy);
}
