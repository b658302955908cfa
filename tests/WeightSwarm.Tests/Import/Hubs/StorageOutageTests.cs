using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>An error from a hub's storage server is an outage, and only the hub's own refusal is final.</summary>
public sealed class StorageOutageTests(RefusingHub hub) : IClassFixture<RefusingHub>
{
    [Theory]
    [InlineData(200)]
    [InlineData(400)]
    [InlineData(401)]
    [InlineData(403)]
    [InlineData(404)]
    [InlineData(410)]
    [InlineData(416)]
    public async Task Download_ErrorPageFromStorage_IsAnOutage(int status)
    {
        hub.Refuse("signed", status, ("Content-Type", "text/html"), ("Retry-After", "7"));
        var error = await hub.DownloadAsync(RefusingHub.Large);
        Assert.Equal((OriginErrorKind.Failing, 7000), (error.Kind, error.RetryAfterMs));
        Assert.Contains("storage server localhost", error.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("resolve", RefusingHub.Large, 403, OriginErrorKind.Refused)]
    [InlineData("signed", RefusingHub.Small, 403, OriginErrorKind.Refused)]
    [InlineData("signed", RefusingHub.Small, 404, OriginErrorKind.Gone)]
    public async Task Download_RefusedByTheHub_IsARefusal(string area, string path, int status, OriginErrorKind kind)
    {
        hub.Refuse(area, status);
        Assert.Equal(kind, (await hub.DownloadAsync(path)).Kind);
    }

    [Fact]
    public async Task Download_GatedAtTheHubBehindAMirror_IsARefusal()
    {
        hub.Refuse("signed", 401, ("X-Error-Code", "GatedRepo"));
        Assert.True(await hub.DownloadAsync(RefusingHub.Large) is { Kind: OriginErrorKind.Refused, IsGated: true });
    }

    [Fact]
    public async Task OtherOrigin_ThatRedirectsToAMissingFile_IsGone()
    {
        hub.Refuse("signed", 404);
        Assert.Equal(OriginErrorKind.Gone, (await hub.DownloadAsync(RefusingHub.Large, isHub: false)).Kind);
    }

    [Theory]
    [InlineData(RefusingHub.Large, 403, ErrorCode.HubUnreachable)]
    [InlineData(RefusingHub.Large, 404, ErrorCode.HubUnreachable)]
    [InlineData(RefusingHub.Small, 403, ErrorCode.Refused)]
    public async Task FileReadDuringALookup_IsRefusedOnlyByTheHub(string path, int status, ErrorCode code)
    {
        hub.Refuse("signed", status);
        using var client = hub.CreateClient();
        var error = await Assert.ThrowsAsync<CommandException>(() => client.GetFileAsync(
            hub.Origin.GetFileUrl(path), 1, (_, _) => Task.CompletedTask, CancellationToken.None));
        Assert.Equal(code, error.Code);
    }

    [Theory]
    [InlineData("http://hub.example/a", "https://HUB.example/b", true)]
    [InlineData("http://hub.example:8080/a", "http://hub.example:8080/b", true)]
    [InlineData("http://hub.example/a", "http://hub.example:9000/b", false)]
    [InlineData("https://hub.example/a", "https://cdn.hub.example/b", false)]
    public void SameServer_IsDecidedByHostAndPort(string first, string target, bool isSame) =>
        Assert.Equal(isSame, HttpRedirectPolicy.IsSameServer(new Uri(first), new Uri(target)));
}
