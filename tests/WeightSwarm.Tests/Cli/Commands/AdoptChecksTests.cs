using Google.Protobuf;
using WeightSwarm.Tests.Formats.Files;
using WeightSwarm.Tests.Import.Add;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>adopt</c> checks access and licence before it asks, and names every model that it leaves out.</summary>
public sealed class AdoptChecksTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly StandingInfo _status = new() { Standing = "missing", IsPublic = true };

    public AdoptChecksTests() => ToolStores.Hub(
        _folder.Path("hub"), "org/bare", new string('a', 40), [("model.safetensors", WeightBytes.SmallSafetensors())]);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(0, "adopt")]
    [InlineData(0, "adopt", "--yes")]
    [InlineData(2, "adopt", "org/bare")]
    public async Task ModelWithoutLicence_IsNamedWithItsRemedy_AndNotOffered(int code, params string[] args)
    {
        var (result, requests) = await RunAsync(args);
        Assert.Equal(code, result.Code);
        Assert.Contains("weightswarm adopt org/bare --licence", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Share it?", result.Error, StringComparison.Ordinal);
        Assert.IsType<SurveyRequest>(Assert.Single(requests));
    }

    [Fact]
    public async Task LicenceFromTheHub_IsShownAndUsed()
    {
        _status.Licence = "Apache-2.0";
        var (result, requests) = await RunAsync("adopt");
        Assert.Contains("Hugging Face gives Apache-2.0", result.Error, StringComparison.Ordinal);
        Assert.True(Assert.IsType<SurveyRequest>(requests[0]).WantsLicences);
        Assert.Equal("Apache-2.0", Assert.IsType<AdoptRequest>(requests[1]).Licence);
    }

    [Fact]
    public async Task Scan_DoesNotAskTheHub() => Assert.Null(
        Assert.IsType<SurveyRequest>(Assert.Single((await RunAsync("adopt", "--scan")).Requests)).Hub);

    [Fact]
    public async Task ModelThatIsNotShownToBePublic_IsNotOffered()
    {
        _status.IsPublic = false;
        var (result, requests) = await RunAsync("adopt", "--licence", "MIT");
        Assert.Contains("org/bare was not looked up", result.Error, StringComparison.Ordinal);
        Assert.IsType<SurveyRequest>(Assert.Single(requests));
    }

    [Fact]
    public async Task UnreadableModel_IsReportedInsteadOfOffered()
    {
        _status.Unreadable = "grant access";
        var (result, requests) = await RunAsync("adopt", "org/bare", "--licence", "MIT");
        Assert.Equal(1, result.Code);
        Assert.Contains("org/bare: grant access", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Share it?", result.Error, StringComparison.Ordinal);
        Assert.Single(requests);
    }

    [Fact]
    public async Task InvalidLicence_IsRejectedBeforeAsking()
    {
        var (result, requests) = await RunAsync("adopt", "--licence", "Apahce-2");
        Assert.Equal(2, result.Code);
        Assert.Empty(requests);
    }

    private async Task<(CliResult Result, List<IMessage> Requests)> RunAsync(params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.GetStatus = _ => _status;
        daemon.ReplyWith(new AddEvent { Result = new AddResult { Model = Samples.Model() } });
        var run = new CliRun
        {
            IsTerminal = true,
            Width = 200,
            Answers = "y\n",
            Variables = { ["HF_HUB_CACHE"] = _folder.Path("hub"), ["NO_COLOR"] = "1" },
        };
        return (await daemon.RunAsync(run, args), daemon.Control.Requests);
    }
}
