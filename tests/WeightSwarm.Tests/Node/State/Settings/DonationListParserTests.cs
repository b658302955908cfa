using WeightSwarm.Node.State.Settings;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Settings;

public sealed class DonationListParserTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", "")]
    [InlineData("/data=500GB", "500GB /data")]
    [InlineData(" /my disk/ = 1.5 TB , /a=b=2GB,", "1.5 TB /my disk; 2GB /a=b")]
    [InlineData("20GB", "20GB")]
    public void Variable_AddsDonations(string text, string expected) => Assert.Equal(expected, Describe(Read(text)));

    [Theory]
    [InlineData("/data", "'/data' is not an absolute path with a size")]
    [InlineData("/data:500GB", "write PATH=SIZE")]
    [InlineData("data=500GB", "write PATH=SIZE")]
    [InlineData("=500GB", "write PATH=SIZE")]
    [InlineData("/data=500", "'500' is not a size")]
    [InlineData("/data=0", "'0' is not a size")]
    [InlineData("/data=150%", "'150%' is not a size")]
    [InlineData("/data=1GB,/data/=2GB", "names a folder that is already listed")]
    public void InvalidVariable_IsNamedInTheError(string text, string problem)
    {
        var fault = $"{Assert.Single(Read(text).Errors)}";
        Assert.StartsWith("WEIGHTSWARM_DONATE: ", fault, StringComparison.Ordinal);
        Assert.Contains(problem, fault, StringComparison.Ordinal);
    }

    [Fact]
    public void Variable_ReplacesOnlyTheSameFolderOfTheFile()
    {
        File.WriteAllText(
            _folder.At("weightswarm.toml"),
            "[[donations]]\nsize = '1GB'\npath = '/data/'\n[[donations]]\nsize = '2GB'\npath = '/other'\n");
        Assert.Equal("2GB /other; 3GB /data", Describe(Read("/data=3GB")));
    }

    private static string Describe(NodeSettings settings)
    {
        Assert.Empty(settings.Errors);
        return string.Join("; ", settings.GetItems("donations").Select(s => string.Join(' ', s.Select(v => v.Text))));
    }

    private NodeSettings Read(string text) => NodeSettings.Read(DaemonConfigSources.Resolve(
        null, _folder.Root, name => name switch
        {
            "WEIGHTSWARM_CONTAINER" => "1",
            "WEIGHTSWARM_DONATE" => text,
            _ => null,
        }));
}
