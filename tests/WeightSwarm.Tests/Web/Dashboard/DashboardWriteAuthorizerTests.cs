using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Web.Dashboard;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Dashboard;

/// <summary>Runs the local dashboard's sign-in and authorisation middleware, without a server.</summary>
public sealed class DashboardWriteAuthorizerTests : IDisposable
{
    private const string Admitted = "admitted";

    private readonly TempFolder _folder = new();
    private readonly StateFolder _state;
    private readonly NodeStore _store;
    private readonly DashboardAuthenticator _authenticator;
    private readonly WebApplication _app;

    public DashboardWriteAuthorizerTests()
    {
        var clock = new Clock(new FakeTimeProvider());
        (_state, _store) = (StateFolder.Acquire(_folder.Root), NodeStore.OpenForDaemon(_folder.Root, clock.Time));
        _authenticator = new(_state, new HttpServerPorts { Loopback = 6892 }, clock);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        _app = builder.Build();
        new DashboardSignInEndpoint(_authenticator).Map(_app);
        new DashboardWriteAuthorizer(_authenticator, _store, clock).Map(_app);
        _app.Run(context => context.Response.WriteAsync(Admitted));
    }

    public void Dispose()
    {
        ((IDisposable)_app).Dispose();
        _store.Dispose();
        _state.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("GET", false, Admitted)]
    [InlineData("POST", true, Admitted)]
    [InlineData("POST", false, "are not signed in")]
    public async Task Request_OtherThanARead_NeedsTheOwner(string method, bool isOwner, string reply) =>
        Assert.Contains(reply, await SendAsync(CreateForm(isOwner, method: method)), StringComparison.Ordinal);

    [Theory]
    [InlineData("Origin", "http://127.0.0.1:8080")]
    [InlineData("Content-Type", "text/plain")]
    [InlineData("Content-Length", null)]
    public async Task OwnersPost_ThatIsNotTheDashboardsForm_IsRefused(string header, string? value)
    {
        var context = CreateForm(isOwner: true);
        context.Request.Headers[header] = value;

        Assert.Contains("did not come from this dashboard", await SendAsync(context), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/do/pin", 4 << 20, Admitted)]
    [InlineData("/do/pin", (4 << 20) + 1, "too large")]
    [InlineData("/password", (16 << 10) + 1, "too large")]
    public async Task OwnersForm_MayBeLarge_OnlyForAnAction(string path, int bytes, string reply)
    {
        var context = CreateForm(isOwner: true, path);
        context.Request.ContentLength = bytes;

        Assert.Contains(reply, await SendAsync(context), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ServersBodyLimit_IsRaised_OnlyForTheOwner(bool isOwner)
    {
        var (context, limit) = (CreateForm(isOwner), new BodyLimit());
        context.Features.Set<IHttpMaxRequestBodySizeFeature>(limit);

        await SendAsync(context);

        Assert.Equal(isOwner, limit.MaxRequestBodySize > 0);
    }

    [Fact]
    public async Task Action_WhileTheDatabaseIsUnsaved_IsRefused()
    {
        var context = CreateForm(isOwner: true);
        await SendAsync(context);
        _store.Writability.Suspend(new StateDiskFault(StateDiskFaultKind.Full, "the disk is full", "free space"));

        await Assert.ThrowsAsync<StateUnwritableException>(
            () => DashboardWriteAuthorizer.RunActionAsync(context, "pin", () => Task.CompletedTask));
    }

    [Fact]
    public async Task Link_WithAForgedKey_IsRefused()
    {
        var context = CreateForm(isOwner: false, "/", "GET");
        context.Request.QueryString = new QueryString("?key=1.0");

        Assert.Contains("no longer valid", await SendAsync(context), StringComparison.Ordinal);
    }

    private DefaultHttpContext CreateForm(bool isOwner, string path = "/do/pin", string method = "POST")
    {
        var signIn = new DefaultHttpContext();
        if (isOwner) _authenticator.SignIn(signIn, _authenticator.CreateLink().Split('=')[1]);
        var context = new DefaultHttpContext
        {
            Request =
            {
                Method = method,
                Scheme = "http",
                Host = new HostString("127.0.0.1:6892"),
                Path = path,
                Headers = { Origin = "http://127.0.0.1:6892" },
                ContentType = "application/x-www-form-urlencoded",
                ContentLength = 0,
            },
        };
        context.Request.Headers.Cookie = signIn.Response.Headers.SetCookie.ToString().Split(';')[0];
        context.SetEndpoint(new RouteEndpoint(_ => Task.CompletedTask, RoutePatternFactory.Parse(path), 0, null, null));
        return context;
    }

    private async Task<string> SendAsync(DefaultHttpContext context)
    {
        using var body = new MemoryStream();
        context.Response.Body = body;
        await ((IApplicationBuilder)_app).Build()(context);
        return Encoding.UTF8.GetString(body.ToArray());
    }

    private sealed class BodyLimit : IHttpMaxRequestBodySizeFeature
    {
        public bool IsReadOnly => false;

        public long? MaxRequestBodySize { get; set; } = 0;
    }
}
