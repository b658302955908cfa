using WeightSwarm.IntegrationTests.Export.Gateway;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.RealClients;

/// <summary>The real <c>hf</c> CLI downloads from a public gateway, through a proxy.</summary>
[Trait("takes", "long")]
public sealed class GatewayClientTests
{
    [NamespaceFact]
    public async Task HfDownload_GetsAModelThatOnlyMembersBehindNatHold()
    {
        var prefix = RealClientFactAttribute.Prefix;
        Prerequisites.Require(prefix.Length > 0, "needs hf, which tests/run --long installs with micromamba");
        await using var internet = await GatewayInternet.StartAsync();
        var target = internet.Work.At("downloaded");

        await internet.VisitAsync(
            $"HF_ENDPOINT={GatewayInternet.GatewayUrl}", $"{prefix}/bin/hf", "download", NatSites.Model,
            "--local-dir", target);

        Directory.Delete(Path.Combine(target, ".cache"), recursive: true);
        ModelFolder.AssertSame(internet.Model, target);
    }
}
