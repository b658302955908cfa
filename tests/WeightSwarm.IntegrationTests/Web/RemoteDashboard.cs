using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>A daemon whose remote dashboard listens on loopback.</summary>
internal sealed class RemoteDashboard(WorkFolder folder, DaemonProcess daemon, int port) : IAsyncDisposable
{
    public const string Password = "correct horse & ß";

    public WorkFolder Folder => folder;

    public DaemonProcess Daemon => daemon;

    public int Port => port;

    public string Url => $"http://127.0.0.1:{port}";

    /// <summary>Starts a daemon with more lines for its [dashboard] section, and sets the password, if any.</summary>
    public static async Task<RemoteDashboard> StartAsync(string settings = "", string? password = Password)
    {
        var folder = new WorkFolder();
        await File.WriteAllTextAsync(folder.At("config.toml"), $"[dashboard]\nlisten = '127.0.0.1:0'\n{settings}\n");
        var daemon = await DaemonProcess.StartAsync(
            folder.At("state"), new DaemonStart { Config = folder.At("config.toml"), Options = ["--lan-port", "0"] });
        var listen = (await daemon.AskAsync("dashboard")).GetProperty("listen").GetString()!;
        var dashboard = new RemoteDashboard(folder, daemon, IPEndPoint.Parse(listen).Port);
        if (password is not null) (await dashboard.SetPasswordAsync(password)).Succeeded();
        return dashboard;
    }

    public Task<RunResult> SetPasswordAsync(string password) => RunResult.RunAsync("sh",
    [
        "-c", """printf '%s\n' "$1" | "$2" --state "$3" --json dashboard password""", "sh",
        password, ProgramUnderTest.Path, daemon.State,
    ]);

    public async Task<string> CreateTokenAsync() =>
        (await daemon.AskAsync("dashboard", "token")).GetProperty("token").GetString()!;

    public async Task<bool> IsPausedAsync() => (await daemon.AskAsync("status")).GetProperty("paused").EnumerateArray()
        .Any(pause => pause.GetProperty("reason").GetString() == "owner");

    public async ValueTask DisposeAsync()
    {
        await daemon.DisposeAsync();
        folder.Dispose();
    }
}

/// <summary>A response, with the cookie that it sets and the target of its redirect, if any.</summary>
internal sealed record WebReply(int Status, string Body, string SetCookie, string Location);

/// <summary>An HTTP client with a loopback address of its own. It keeps its cookie even after sign-out.</summary>
/// <param name="url">The site, whose host is always reached at 127.0.0.1.</param>
/// <param name="source">The client's own address.</param>
/// <param name="trusted">The only server certificate to accept.</param>
/// <param name="networkNamespace">The machine that the client runs on; null for this one.</param>
internal sealed class WebUser(
    string url, string source = "127.0.0.1", X509Certificate2? trusted = null, string? networkNamespace = null)
    : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => trusted?.Equals(shown) == true },
        ConnectCallback = async (context, cancellation) => new NetworkStream(
            await ConnectAsync(source, context.DnsEndPoint.Port, networkNamespace, cancellation), ownsSocket: true),
    });

    /// <summary>The headers of every request.</summary>
    public Dictionary<string, string> Headers { get; } = new() { ["Origin"] = url };

    /// <summary>The session's path, which prefixes every request path; empty before signing in.</summary>
    public string Scope { get; private set; } = "";

    public static async Task<Socket> ConnectAsync(
        string source, int port, string? networkNamespace = null, CancellationToken cancellation = default)
    {
        var socket = NamespaceSocket.Create(networkNamespace);
        socket.Bind(new IPEndPoint(IPAddress.Parse(source), 0));
        await socket.ConnectAsync(IPAddress.Loopback, port, cancellation);
        return socket;
    }

    /// <summary>Signs in with the link that <c>open</c> prints for the daemon on a state folder.</summary>
    public static async Task<WebUser> SignInAsOwnerAsync(string state, string? networkNamespace = null)
    {
        var opened = (await CommandLineUnderTest.RunAsync(["--state", state, "--json", "open"])).Succeeded().Json;
        var link = new Uri(opened.GetProperty("address").GetString()!);
        var owner = new WebUser(link.GetLeftPart(UriPartial.Authority), networkNamespace: networkNamespace);
        (await owner.OpenAsync(link.PathAndQuery)).Succeeded();
        return owner;
    }

    /// <summary>Loads a page as a browser would.</summary>
    public Task<WebPage> OpenAsync(string path = "/") => WebPage.LoadAsync(this, path);

    public Task<WebReply> SignInAsync(string password = RemoteDashboard.Password) =>
        PostAsync("/sign-in", ("password", password));

    public Task<WebReply> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    public Task<WebReply> PostAsync(string path, params (string Name, string Value)[] fields) => SendAsync(
        HttpMethod.Post, path, new FormUrlEncodedContent(fields.ToDictionary(one => one.Name, one => one.Value)));

    public async Task<WebReply> SendAsync(HttpMethod method, string path, HttpContent? content)
    {
        using var request = new HttpRequestMessage(method, url + Scope + path) { Content = content };
        foreach (var (name, value) in Headers) request.Headers.Add(name, value);
        using var response = await _http.SendAsync(request);
        var cookie = response.Headers.TryGetValues("Set-Cookie", out var cookies) ? cookies.First() : "";
        if (response.Headers.TryGetValues("Refresh", out var refresh))
            (Scope, Headers["Cookie"]) = (refresh.Single()["0; url=".Length..^1], cookie.Split(';')[0]);
        var location = response.Headers.Location?.OriginalString ?? "";
        return new WebReply((int)response.StatusCode, await response.Content.ReadAsStringAsync(), cookie, location);
    }

    public void Dispose() => _http.Dispose();
}
