using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Access control on the remote dashboard of a real daemon.</summary>
public sealed class RemoteAccessTests
{
    private static readonly string[] _paths =
    [
        "/", "/metrics", "/METRICS", "/readyz", "/healthz", "/models", "/models/0", "/models/0/zip", "/add", "/donate",
        "/limits", "/api/models", "/assets/a/b",
    ];

    [Fact]
    public async Task OnAndOff_NeedNoRestart_AndABusyPortChangesNothing()
    {
        await using var node = await RemoteDashboard.StartAsync();
        await node.Daemon.AskAsync("dashboard", "off");
        await Assert.ThrowsAsync<SocketException>(() => WebUser.ConnectAsync("127.0.0.1", node.Port));

        using var busy = new TcpListener(IPAddress.Loopback, 0);
        busy.Start();
        (await node.Daemon.RunAsync("dashboard", "on", $"{busy.LocalEndpoint}")).Failed(2, "configuration", "in use");
        Assert.Equal("[dashboard]\n\n", await File.ReadAllTextAsync(node.Folder.At("config.toml")));

        var on = await node.Daemon.AskAsync("dashboard", "on", "127.0.0.1:0");
        (await node.Daemon.RunAsync("config", "set", "dashboard.password-file", node.Folder.At("missing")))
            .Failed(2, "configuration", "cannot read");
        using var user = new WebUser($"http://{on.GetProperty("listen").GetString()}");
        Assert.Equal(401, (await user.GetAsync("/")).Status);
        await user.SignInAsync();
        Assert.Equal(200, (await user.GetAsync("/")).Status);
    }

    [Fact]
    public async Task WithoutSignIn_NothingIsServed()
    {
        await using var node = await RemoteDashboard.StartAsync("hosts = ['nas.example.org']", password: null);
        using var user = new WebUser(node.Url);
        var link = new Uri((await node.Daemon.AskAsync("open")).GetProperty("address").GetString()!).PathAndQuery;
        foreach (var path in _paths.Append(link).Append("/assets/page.css"))
            Assert.Equal(503, (await user.GetAsync(path)).Status);
        Assert.Equal(503, (await user.SignInAsync("")).Status);
        (await node.SetPasswordAsync("short")).Failed(2, "bad-password", "5 characters");

        (await node.SetPasswordAsync(RemoteDashboard.Password)).Succeeded();
        foreach (var path in _paths) Assert.Equal(401, (await user.GetAsync(path)).Status);
        Assert.Equal(401, (await user.PostAsync("/do/pause")).Status);
        foreach (var (host, status) in new[] { ("nas.local", 401), ("NAS.example.org", 401), ("other.example", 421) })
        {
            user.Headers["Host"] = host;
            Assert.Equal(status, (await user.GetAsync("/")).Status);
        }

        // The local server's session is not valid here.
        using var local = new WebUser($"http://127.0.0.1:{node.Daemon.HttpPort}");
        Assert.Equal(200, (await local.GetAsync(link)).Status);
        user.Headers.Remove("Host");
        user.Headers["Cookie"] = local.Headers["Cookie"];
        Assert.Equal(401, (await user.PostAsync($"{local.Scope}/do/pause")).Status);
        Assert.False(await node.IsPausedAsync());
    }

    [Fact]
    public async Task Session_ChangesTheNodeOnlyFromItsOwnPages_UntilSignOutOrANewPassword()
    {
        await using var node = await RemoteDashboard.StartAsync();
        using var user = new WebUser(node.Url);
        using var second = new WebUser(node.Url);
        Assert.Matches("path=/~[0-9a-f]{32}; samesite=strict; httponly$", (await user.SignInAsync()).SetCookie);
        await second.SignInAsync();

        foreach (var origin in new[] { "http://127.0.0.1:1", "https://other.example", "null", null })
        {
            if (origin is null) user.Headers.Remove("Origin");
            else user.Headers["Origin"] = origin;
            Assert.Equal(403, (await user.PostAsync("/do/pause")).Status);
            Assert.Equal(403, (await user.SignInAsync()).Status);
            await user.PostAsync("/sign-out");
        }
        Assert.False(await node.IsPausedAsync());
        user.Headers["Origin"] = node.Url;
        Assert.Equal(303, (await user.PostAsync("/do/pause")).Status);
        Assert.True(await node.IsPausedAsync());

        Assert.Equal(303, (await user.PostAsync("/sign-out")).Status);
        Assert.Equal((401, 200), ((await user.GetAsync("/")).Status, (await second.GetAsync("/")).Status));
        (await node.SetPasswordAsync("another password")).Succeeded();
        Assert.Equal((401, 401), ((await second.GetAsync("/")).Status, (await second.SignInAsync()).Status));
        Assert.Equal(200, (await second.SignInAsync("another password")).Status);
        await node.Daemon.AskAsync("dashboard", "password", "--remove");
        Assert.Equal(503, (await second.GetAsync("/")).Status);
        Assert.DoesNotContain("another password", node.Daemon.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Forms_AskForTheUnitOfARate_AndForTheCurrentPassword()
    {
        const string Wanted = "another password";
        await using var node = await RemoteDashboard.StartAsync();
        using var user = new WebUser(node.Url);
        using var other = new WebUser(node.Url);
        await user.SignInAsync();
        await other.SignInAsync();
        // A script does not send the form's hidden field, and keeps the documented meaning.
        await user.PostAsync("/do/limits", ("down", "30 Mb/s"));
        var saved = (await user.GetAsync("/limits")).Body;
        Assert.Matches(@"name=""down"" value=""30(\.0+)? MB", saved);
        Assert.Contains("name=\"ask-unit\"", saved, StringComparison.Ordinal);
        var question = await user.PostAsync("/do/limits", ("up", "20 Mb/s"), ("monthly", "1TB"), ("ask-unit", "on"));
        Assert.Contains("name=\"up\" value=\"20Mbps\"", question.Body, StringComparison.Ordinal);
        Assert.Contains("name=\"monthly\" value=\"1TB\"", question.Body, StringComparison.Ordinal);

        Assert.Equal(403, (await ChangeAsync("not the password", Wanted)).Status);
        Assert.Equal(400, (await ChangeAsync(RemoteDashboard.Password, "a typing error")).Status);
        user.Headers["Cookie"] = (await ChangeAsync(RemoteDashboard.Password, Wanted)).SetCookie.Split(';')[0];
        Assert.Equal((200, 401), ((await user.GetAsync("/password")).Status, (await other.GetAsync("/")).Status));
        Assert.Equal(200, (await other.SignInAsync(Wanted)).Status);

        Task<WebReply> ChangeAsync(string current, string repeated) =>
            user.PostAsync("/do/password", ("current", current), ("password", Wanted), ("repeated", repeated));
    }

    [Fact]
    public async Task UnlistedFolder_IsDonatedByALocalScript_ButNotByARemoteOne()
    {
        await using var node = await RemoteDashboard.StartAsync();
        var folder = node.Folder.At("unlisted");
        using var remote = new WebUser(node.Url);
        await remote.SignInAsync();
        Assert.Equal(403, (await remote.PostAsync("/do/donate", ("size", "10MB"), ("path", folder))).Status);
        Assert.False(Directory.Exists(folder));

        using var local = new WebUser($"http://127.0.0.1:{node.Daemon.HttpPort}");
        var link = new Uri((await node.Daemon.AskAsync("open")).GetProperty("address").GetString()!);
        await local.GetAsync(link.PathAndQuery);
        Assert.Equal(303, (await local.PostAsync("/do/donate", ("size", "10MB"), ("path", $" {folder} "))).Status);
        var donations = (await node.Daemon.AskAsync("donations")).GetProperty("donations").EnumerateArray();
        Assert.Equal(folder, Assert.Single(donations).GetProperty("path").GetString());
    }

    [Fact]
    public async Task MetricsToken_ReadsOnlyMonitoringRoutes_UntilItIsReplaced()
    {
        await using var node = await RemoteDashboard.StartAsync();
        var token = await node.CreateTokenAsync();
        using var monitor = new WebUser(node.Url) { Headers = { ["Authorization"] = $"Bearer {token}" } };
        Assert.Contains("\nweightswarm_peers 0\n", (await monitor.GetAsync("/metrics")).Body, StringComparison.Ordinal);
        Assert.Equal("ready\n", (await monitor.GetAsync("/readyz")).Body);
        Assert.Equal(401, (await monitor.GetAsync("/")).Status);
        Assert.Equal(401, (await monitor.PostAsync("/do/pause")).Status);
        Assert.Equal(401, (await monitor.SignInAsync(token)).Status);
        await node.CreateTokenAsync();
        Assert.Equal(401, (await monitor.GetAsync("/metrics")).Status);
    }

    [Fact]
    public async Task WrongPasswords_AreLimited_AndDoNotLockTheOwnerOut()
    {
        await using var node = await RemoteDashboard.StartAsync("url = 'http://nas.local'");
        using var stranger = new WebUser(node.Url, "127.0.0.7") { Headers = { ["X-Forwarded-For"] = "10.0.0.1" } };
        var replies = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => stranger.SignInAsync("not the password")));
        Assert.Equal([401, 429], replies.Select(reply => reply.Status).Distinct().Order());
        await node.Daemon.WaitForLogAsync("Wrong dashboard password from 127.0.0.7");

        using var owner = new WebUser(node.Url, "127.0.0.8");
        Assert.Equal(200, (await owner.SignInAsync()).Status);
        var link = new Uri((await node.Daemon.AskAsync("open")).GetProperty("remote_address").GetString()!);
        using var behindSameAddress = new WebUser(node.Url, "127.0.0.7");
        Assert.Equal(200, (await behindSameAddress.GetAsync(link.PathAndQuery)).Status);
        Assert.Equal(200, (await behindSameAddress.GetAsync("/")).Status);
        Assert.Equal(403, (await stranger.GetAsync(link.PathAndQuery)).Status);
    }

    [Fact]
    public async Task MalformedFormsAndIdleConnections_DoNotKeepOthersOut()
    {
        await using var node = await RemoteDashboard.StartAsync();
        using var user = new WebUser(node.Url);
        foreach (var (type, body, status) in new[]
        {
            ("multipart/form-data", "x", 400), ("multipart/form-data; boundary=b", "--b\r\nbroken", 400),
            ("application/x-www-form-urlencoded", "password=%00%ff%", 400), ("application/json", "{}", 403),
            ("application/x-www-form-urlencoded", new string('x', 20_000), 403),
        })
        {
            using var content = new StringContent(body, MediaTypeHeaderValue.Parse(type));
            Assert.Equal((type, status), (type, (await user.SendAsync(HttpMethod.Post, "/sign-in", content)).Status));
        }

        var idle = await Task.WhenAll(
            Enumerable.Range(0, 40).Select(_ => WebUser.ConnectAsync("127.0.0.9", node.Port)));
        // A closed connection is readable.
        await Eventually.True(
            () => idle.Count(socket => socket.Poll(0, SelectMode.SelectRead)) >= 8, TimeSpan.FromSeconds(60),
            () => "the surplus connections are still open");
        Assert.Equal(200, (await user.SignInAsync()).Status);
        foreach (var socket in idle) socket.Dispose();
    }

    [Fact]
    public async Task InAContainer_OpenAndEnv_PrintThePublishedPorts()
    {
        await using var node = await RemoteDashboard.StartAsync("url = 'http://nas.local:8000'");
        var env = await RunInContainerAsync("env");
        Assert.Contains($"http://127.0.0.1:{node.Daemon.HttpPort}\n", env.Output, StringComparison.Ordinal);
        Assert.Contains("works only inside the container", env.Error, StringComparison.Ordinal);

        await node.Daemon.AskAsync("network", "create", "friends", "--pace", "drill");
        Assert.StartsWith("http://nas.local:8000/?key=", (await RunInContainerAsync("open")).Output);
        var url = (await RunInContainerAsync("env", "--json")).Json.GetProperty("url").GetString()!;
        Assert.StartsWith("http://nas.local:", url);
        using var client = new WebUser(url);
        Assert.Equal("[]", (await client.GetAsync("/api/models")).Body);

        async Task<RunResult> RunInContainerAsync(params string[] command) => (await CommandLineUnderTest.RunAsync(
            ["--state", node.Daemon.State, .. command], name => name == "WEIGHTSWARM_CONTAINER" ? "1" : null))
            .Succeeded();
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task Browser_SignsIn_ReturnsByBookmark_AndSignsOut()
    {
        await using var node = await RemoteDashboard.StartAsync();
        await node.Daemon.AskAsync("network", "create", "friends", "--pace", "drill");
        await using var browser = await Browser.StartAsync();
        await using var tab = await browser.OpenAsync(new Uri(node.Url), DisplayProfile.Phone);
        var page = tab.Page;
        await page.GotoAsync("/");
        await SignInAsync("not the password");
        await Assertions.Expect(page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("Wrong password.");
        Assert.Empty((await page.RunAxe()).Violations);
        await SignInAsync(RemoteDashboard.Password);
        await Button("Pause for an hour").ClickAsync();
        await Assertions.Expect(Button("Resume now")).ToBeVisibleAsync();
        Assert.Empty(await page.Context.CookiesAsync(["http://127.0.0.1:1/"]));

        await page.GotoAsync("/", new() { WaitUntil = WaitUntilState.Commit });
        await Button("Sign out").ClickAsync();
        await Assertions.Expect(page.GetByLabel("Password")).ToBeVisibleAsync();
        Assert.Empty(await page.Context.CookiesAsync());
        Assert.Equal(0, (await node.Daemon.AskAsync("dashboard")).GetProperty("sessions").GetInt32());

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).First;

        async Task SignInAsync(string password)
        {
            await page.GetByLabel("Password").FillAsync(password);
            await Button("Sign in").ClickAsync();
        }
    }
}
