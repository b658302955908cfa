using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>The fetch of a commit waits for a Git server that is failing, but not for one that refuses.</summary>
public sealed class GitRefusalTests(RefusingHub hub) : IClassFixture<RefusingHub>
{
    [Theory]
    [InlineData("GET", 200)]
    [InlineData("GET", 302)]
    [InlineData("GET", 401)]
    [InlineData("GET", 403)]
    [InlineData("GET", 404)]
    [InlineData("GET", 501)]
    [InlineData("POST", 403)]
    [InlineData("POST", 405)]
    public async Task Refusal_IsNotWaitedFor_AndIsNotPermanent(string method, int status)
    {
        Fail(request => request.Context.Request.Method == method, status);
        var error = await Assert.ThrowsAsync<GitException>(() => FetchAsync(Assert.Fail));
        Assert.Equal((true, false), (error.IsRefusal, error.IsFinal));
    }

    [Theory]
    [InlineData("GET", 408)]
    [InlineData("GET", 429)]
    [InlineData("GET", 503)]
    [InlineData("POST", 429)]
    [InlineData("POST", 502)]
    public async Task OutageOrRateLimit_IsRetried(string method, int status)
    {
        Fail(request => request.Context.Request.Method == method, status);
        // Cancelling skips the wait before the next attempt.
        using var retried = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => FetchAsync(_ => retried.Cancel(), retried.Token));
    }

    [Fact]
    public async Task RejectedToken_IsDropped_WithoutAWait()
    {
        Fail(request => request.Context.Request.Headers.Authorization.Count > 0, 401);
        await FetchAsync(Assert.Fail);
    }

    [Fact]
    public void Status_IsNotReadFromTheServersText() => Assert.False(
        GitException.FromErrorOutput("remote: 'x' not found\nfatal: The requested URL returned error: 503").IsRefusal);

    private void Fail(Predicate<HubRequest> matches, int status) => hub.Server.Misbehave = async request =>
    {
        if (!matches(request)) return false;
        (request.Response.StatusCode, request.Response.ContentType) = (status, "text/html");
        await request.Response.WriteAsync("<html>\n<p>Please\tlog in.</p>\n</html>\n");
        return true;
    };

    private async Task FetchAsync(Action<string> onRetry, CancellationToken cancellation = default)
    {
        using var origins = new OriginRegistry(hub.Options, hub.Clock, NullLogger<OriginRegistry>.Instance);
        await new CommitFetcher(hub.Options, origins, hub.Clock).FetchAsync(
            new HubConnection(hub.Server.Url, RefusingHub.Token, ProxyEnvironmentVariables.None), RefusingHub.Model,
            hub.Repository.Commit, hub.Repository.Paths, GitCommitFetcher.CreateTemporaryFolder(), onRetry,
            cancellation);
    }
}
