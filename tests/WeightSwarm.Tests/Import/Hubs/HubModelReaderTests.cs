using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>Tests the lookup of a model on a loopback mirror whose list of branches is outdated.</summary>
public sealed class HubModelReaderTests
{
    private const string Old = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";
    private const string Head = "cccccccccccccccccccccccccccccccccccccccc";

    private readonly List<CancellationToken> _waits = [];
    private Func<string?> _getLink = () => null;
    private Func<string, int> _getStatus = _ => 200;

    [Theory]
    [InlineData("", false)]
    [InlineData("main", false)]
    [InlineData(Old, true)]
    public async Task OutdatedList_DoesNotMoveMain(string revision, bool isOld)
    {
        var model = await ReadAsync(revision);

        Assert.Equal((Head, isOld), (model.MainCommit, model.IsOldCommit));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task RepeatedPage_IsAnError_WhateverItsCursor(int step)
    {
        var pages = 0;
        _getLink = () => $"<?cursor={step * ++pages}>; rel=\"next\"";

        var error = await Assert.ThrowsAsync<CommandException>(() => ReadAsync(""));

        Assert.Contains("page 2 of the file list of org/m repeats", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task RateLimitedBranchLookup_WaitsWithTheCallersCancellationToken()
    {
        using var caller = new CancellationTokenSource();
        _getStatus = path => path.EndsWith("/refs", StringComparison.Ordinal) && _waits.Count == 0 ? 429 : 200;

        var model = await ReadAsync(Old, cancellation: caller.Token);

        Assert.Equal(caller.Token, Assert.Single(_waits));
        Assert.True(model.IsOldCommit);
    }

    [Theory]
    [InlineData(true, "no-such-path")]
    [InlineData(false, "hub-unreachable")]
    public async Task UnreachableHub_ForAPathLikeName_IsReportedAsAMissingPath(bool mayBePath, string code)
    {
        _getStatus = _ => 502;

        var error = await Assert.ThrowsAsync<CommandException>(() => ReadAsync("", mayBePath));

        Assert.Equal(code, error.Code.ToName());
        Assert.Contains("502", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CodeLicence_IsNotAppliedToTheWeights() => Assert.Equal("", (await ReadAsync("")).Licence!.Id);

    private async Task<HubModel> ReadAsync(
        string revision, bool mayBePath = false, CancellationToken cancellation = default)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.Run(ServeAsync);
        await app.StartAsync(cancellation);
        var hub = new HubServerUrl(new Uri(app.Urls.Single()));
        var target = new HubModelReference(hub, "org/m", revision) { MayBePath = mayBePath };
        using var client = new HubClient(
            target, "", new DaemonOptions { StateFolder = "/" }, () => TimingProfile.Real,
            new Clock(TimeProvider.System))
        {
            MaxAttempts = 1,
            WaitForRateLimit = (_, ended) =>
            {
                _waits.Add(ended);
                return Task.CompletedTask;
            },
        };
        return await new HubModelReader(client, target, hasToken: false).ReadAsync(cancellation);
    }

    private Task ServeAsync(HttpContext context)
    {
        var path = context.Request.Path.Value!;
        context.Response.StatusCode = _getStatus(path);
        context.Response.Headers.Link = _getLink();
        return context.Response.WriteAsync(path.Split('/') switch
        {
            [.., "refs"] => $$"""{"branches":[{"name":"main","targetCommit":"{{Old}}"}]}""",
            [.., "tree", _] => $$"""[{"type":"file","path":"LICENSE-CODE","size":11,"oid":"{{Old}}"}]""",
            [.., "LICENSE-CODE"] => "MIT License",
            [.., Old] => $$"""{"id":"org/m","sha":"{{Old}}"}""",
            _ => $$"""{"id":"org/m","sha":"{{Head}}"}""",
        });
    }
}
