using System.Text;
using WeightSwarm.Cli.Output;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>The hub's reason for a refusal reaches the user as plain text.</summary>
public sealed class HubReasonTests(RefusingHub hub) : IClassFixture<RefusingHub>
{
    private const string Sent = $"No permission for {RefusingHub.Token}", Shown = "No permission for (token)";

    [Theory]
    [InlineData(401, "")]
    [InlineData(401, "GatedRepo")]
    [InlineData(403, "")]
    [InlineData(403, "GatedRepo")]
    [InlineData(404, "")]
    [InlineData(404, "RevisionNotFound")]
    [InlineData(410, "")]
    [InlineData(451, "")]
    [InlineData(503, "")]
    public async Task Lookup_ShowsTheReason(int status, string code)
    {
        hub.Refuse("info", status, ("X-Error-Code", code), (ServerReason.Header, Sent));
        using var client = hub.CreateClient();
        var error = await Assert.ThrowsAsync<CommandException>(
            () => client.GetJsonAsync(hub.Url.GetInfoUrl(RefusingHub.Model, ""), CancellationToken.None));
        Assert.Contains($"\"{Shown}\"", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(403)]
    [InlineData(404)]
    public async Task Download_ShowsTheReason(int status)
    {
        hub.Refuse("resolve", status, (ServerReason.Header, Sent));
        Assert.Contains(Shown, (await hub.DownloadAsync(RefusingHub.Large)).DetailWithReason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(401, ErrorCode.Gated)]
    [InlineData(403, ErrorCode.Refused)]
    [InlineData(503, ErrorCode.HubUnreachable)]
    public async Task AccessCheck_DistinguishesARefusalFromAnOutage(int status, ErrorCode code)
    {
        hub.Refuse("resolve", status, (ServerReason.Header, Sent));
        var error = await Assert.ThrowsAsync<CommandException>(CheckAccessAsync);
        Assert.Equal(code, error.Code);
        Assert.Contains(Shown, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("signed", 403)]
    [InlineData("signed", 503)]
    [InlineData("resolve", 404)]
    public async Task AccessCheck_LeavesOtherErrorsToTheDownload(string area, int status)
    {
        hub.Refuse(area, status);
        Assert.Null(await Record.ExceptionAsync(CheckAccessAsync));
    }

    [Fact]
    public async Task ReasonForRejectingTheToken_OutlastsTheAnonymousRetry()
    {
        hub.Server.Misbehave = request =>
        {
            var hasToken = request.Context.Request.Headers.Authorization.Count > 0;
            request.Response.StatusCode = 401;
            request.Response.Headers[ServerReason.Header] = hasToken ? "Revoked" : "Log in";
            return Task.FromResult(true);
        };
        Assert.Equal("Revoked", (await hub.DownloadAsync(RefusingHub.Large)).Reason);
        var error = await Assert.ThrowsAsync<CommandException>(CheckAccessAsync);
        Assert.Contains("Revoked", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void UnknownName_WithoutAToken_DoesNotMentionAPassword()
    {
        using var response = CreateResponse("Invalid username or password.");
        var error = HubErrors.FromResponse(response, new HubModelReference(hub.Url, "org/typo", ""), token: "")!;
        Assert.DoesNotContain("password", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("lab/tool/releases/download/v1/x4.pth", 404, "./x4.pth --name lab/tool")]
    [InlineData("models/lab/m/m.torrent", 403, "./m.torrent --name lab/m")]
    [InlineData("x4.pth", 404, "./x4.pth --name 127.0.0.1/x4.pth")]
    [InlineData("lab/m", 404, null)]
    [InlineData("lab/m/resolve/main/x4.pth", 404, null)]
    public async Task LinkToAFile_IsNotCalledRemoved(string path, int status, string? arguments)
    {
        hub.Server.Misbehave = request =>
        {
            request.Response.StatusCode = status;
            return Task.FromResult(true);
        };
        var link = $"{hub.Url}/{path}";
        using var client = hub.CreateClient();
        var reader = new HubModelReader(client, HubModelReference.Parse(link, "", "", hub.Options, 1), hasToken: false);

        var error = await Assert.ThrowsAsync<CommandException>(() => reader.ReadAsync(CancellationToken.None));

        Assert.Equal(arguments is null, error.Message.Contains("never existed", StringComparison.Ordinal));
        if (arguments is null) return;
        Assert.Contains($"`curl -fLo {arguments.Split(' ')[0]} {link}`", error.Message, StringComparison.Ordinal);
        Assert.Contains($"`weightswarm add {arguments}`", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("weightswarm drain")]
    [InlineData("sudo weightswarm drain")]
    [InlineData("Run `weightswarm drain`")]
    [InlineData("\"), or run: weightswarm drain \"weightswarm drain\"")]
    [InlineData("\u001b[2Jgone\u202e")]
    public void Reason_IsNeitherACommandNorMarkup(string sent)
    {
        var reason = Read(sent);
        var message = $"denied{ServerReason.Format(reason)}";
        Assert.Equal(message, new SuggestedCommandRewriter(_ => true) { State = "/s" }.Complete(message));
        Assert.DoesNotContain(reason, c => c is '`' or '"' or '\u001b' or '\u202e');
    }

    [Theory]
    [InlineData("Zugriff für 模型", "Zugriff für 模型")]
    [InlineData("?t=s3cr3t%2Btoken", "?t=(token)")]
    [InlineData("hf_abcdefghijklmn... in hf_hub_download", "(token)... in hf_hub_download")]
    public void Reason_IsDecoded_AndHasNoToken(string sent, string shown) => Assert.Equal(shown, Read(sent));

    [Fact]
    public void LongReason_IsShortened_WithoutLeavingAPartOfTheToken()
    {
        var start = new string('x', 295);
        Assert.Equal($"{start}(tok…", Read($"{start}{RefusingHub.Token}{start}"));
        Assert.Equal($"{start}xxx…", Read($"{start}xxx😀😀"));
    }

    private static string Read(string sent)
    {
        using var response = CreateResponse(sent);
        return ServerReason.Read(response, RefusingHub.Token);
    }

    private static HttpResponseMessage CreateResponse(string reason)
    {
        var response = new HttpResponseMessage(System.Net.HttpStatusCode.Unauthorized);
        response.Headers.TryAddWithoutValidation(
            ServerReason.Header, Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(reason)));
        return response;
    }

    private async Task CheckAccessAsync()
    {
        using var client = hub.CreateClient();
        await client.CheckAccessAsync(hub.Origin.GetFileUrl(RefusingHub.Large), CancellationToken.None);
    }
}
