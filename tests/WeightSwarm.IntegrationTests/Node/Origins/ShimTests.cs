using System.Net;
using System.Net.Http.Headers;

namespace WeightSwarm.IntegrationTests.Node.Origins;

/// <summary>HTTP responses of the web seed shim.</summary>
public sealed class ShimTests
{
    private const string File = "model/weights-1.bin";

    [Fact]
    public async Task Get_UnknownPath_Returns404WithoutContactingOrigin()
    {
        await using var rig = await OriginRig.StartAsync(Misbehaviours.FromName("none"));
        var shimUrl = rig.IssueShimUrl();
        using var client = new HttpClient();
        foreach (var path in new[]
        {
            "model/other", "model/../../etc/passwd", "model/%2e%2e/x", "", "model/weights-1.bin?x=1",
        })
            Assert.Equal(HttpStatusCode.NotFound, (await client.GetAsync(new Uri(shimUrl + path))).StatusCode);
        var guessed = new Uri(shimUrl, $"../{new string('0', 32)}/{File}");
        Assert.Equal(HttpStatusCode.NotFound, (await client.GetAsync(guessed)).StatusCode);
        Assert.Empty(rig.Origin.Log);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(131_071, 131_072)]
    [InlineData(1_299_999, 1_299_999)]
    [InlineData(0, 1_299_999)]
    public async Task Get_Range_ReturnsExactBytes(int first, int last)
    {
        await using var rig = await OriginRig.StartAsync(Misbehaviours.FromName("redirects"));
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(rig.IssueShimUrl() + File));
        request.Headers.Range = new RangeHeaderValue(first, last);
        using var response = await client.SendAsync(request);
        Assert.Equal(HttpStatusCode.PartialContent, response.StatusCode);
        Assert.Equal($"bytes {first}-{last}/1300000", response.Content.Headers.ContentRange!.ToString());
        Assert.Equal(
            rig.Torrent.Files["weights-1.bin"][first..(last + 1)], await response.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task Get_RangesOfOneFile_ReuseRedirectTarget()
    {
        await using var rig = await OriginRig.StartAsync(Misbehaviours.FromName("redirects"));
        using var client = new HttpClient();
        var url = new Uri(rig.IssueShimUrl() + File);
        for (var first = 0; first < 10; first++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, url);
            request.Headers.Range = new RangeHeaderValue(first, first + 10);
            (await client.SendAsync(request)).EnsureSuccessStatusCode().Dispose();
        }
        Assert.Equal((1, 10), (rig.Origin.CountRequests("files"), rig.Origin.CountRequests("signed")));
    }

    [Fact]
    public async Task Get_WhileOriginIsUnavailable_ClosesConnectionWithoutStatus()
    {
        await using var rig = await OriginRig.StartAsync(async request =>
        {
            request.Response.StatusCode = 404;
            await request.Response.Body.FlushAsync();
            return true;
        });
        // The backoff must outlast the test, and the drill profile's ends after two seconds.
        rig.Tracker.Timings = rig.Tracker.Timings with { MaxOriginRetryMs = rig.Tracker.Timings.OriginDistrustMs };
        using var client = new HttpClient();
        var url = new Uri(rig.IssueShimUrl() + File);
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(url));
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(url));
        Assert.Single(rig.Origin.Log);
        Assert.Contains("404", Assert.Single(rig.Tracker.Warnings).Text, StringComparison.Ordinal);
        Assert.Equal([rig.Content.Entry.ModelId], rig.Tracker.ListRefusedModels());
    }
}
