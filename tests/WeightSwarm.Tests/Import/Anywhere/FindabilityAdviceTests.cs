using System.Net;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>The advice that owners and searchers get about finding a model by name.</summary>
public sealed class FindabilityAdviceTests
{
    private const string Commit = "0123456789abcdef0123456789abcdef01234567", Hub = "https://huggingface.co/";

    [Theory]
    [InlineData("org/name", "")]
    [InlineData("org/name", "+0123abcd")]
    [InlineData("datasets/org/name", "")]
    public void PrintedOrigin_MakesTheCommitFindable(string repository, string selection)
    {
        var url = $"{Hub}{repository}/resolve/{Commit}/";
        var request = AddModelPlanner.NameDataset(new("/clone", new() { Name = repository }) { Origin = url });
        var entry = SwarmFixture.Model(0, slices: 1) with
        {
            Model = request.Options.Name,
            Source = request.Provenance.RegistryName,
            Revision = Commit + selection,
            ProofHash = SwarmFixture.Id(9).Hash,
        };
        var command = FindabilityReporter.FormatCommand(entry.FirstCommit.GetFindability(), entry.FirstCommit);
        Assert.Equal($"weightswarm add {repository}@{Commit} --origin {url}", command.Replace("'", ""));
        Assert.True(PublicOrigin.Parse(url)!.Matches(entry.FirstCommit));
        Assert.Equal(Findability.Findable, (entry with { Origin = url }).FirstCommit.GetFindability());
    }

    [Theory]
    [InlineData("no-proof", "pending")]
    [InlineData("not-known-public", "pending")]
    [InlineData("gated", "gated")]
    [InlineData("findable", "findable")]
    public void AdoptedCache_IsPending_OnlyIfAHubCanHelp(string state, string expected) =>
        Assert.Equal(expected, FindabilityReporter.MarkPending(new() { State = state }, "org/m")!.State);

    [Theory]
    [InlineData(Hub, 401, "RepoNotFound", false, true)]
    [InlineData(Hub, 401, "RepoNotFound", true, false)]
    [InlineData(Hub, 401, "GatedRepo", false, false)]
    [InlineData(Hub, 403, "GatedRepo", false, false)]
    [InlineData("http://nas.lan/", 404, "RepoNotFound", false, false)]
    public void HubError_SuggestsOnlyASearchThatCanSucceed(
        string hub, int status, string code, bool wasGated, bool isSuggested)
    {
        using var response = new HttpResponseMessage((HttpStatusCode)status);
        response.Headers.Add("X-Error-Code", code);
        var server = new HubServerUrl(new Uri(hub));
        var target = new HubModelReference(server, "org/name", Commit) { IsKnownGated = wasGated };
        var error = HubErrors.FromResponse(response, target, token: "")!;
        Assert.Equal(isSuggested, error.Message.Contains("--anywhere", StringComparison.Ordinal));
    }
}
