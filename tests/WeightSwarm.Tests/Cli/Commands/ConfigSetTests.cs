using System.Text;
using WeightSwarm.Cli.Output;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>config set</c> and <c>config unset</c> without a daemon.</summary>
public sealed class ConfigSetTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-config-").FullName;

    private string FilePath => Path.Combine(_folder, "w.toml");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("", "set relay.enabled off", "[relay]\nenabled = false\n")]
    [InlineData("# é😀\n[relay]\n rate = '1MB' # x\n", "set relay.rate 5 MB", "# é😀\n[relay]\n rate = \"5 MB\" # x\n")]
    [InlineData("\uFEFF[relay]\r\n# a\r\n", "set relay.enabled no", "[relay]\r\nenabled = false\r\n# a\r\n")]
    [InlineData("[log]\r\nlevel = 'info'\r\n", "set log.level warn", "[log]\r\nlevel = \"warn\"\r\n")]
    [InlineData("[log]\n# a\n#level = 1\n# b", "set log.level warn", "[log]\n# a\n#level = 1\nlevel = \"warn\"\n# b\n")]
    [InlineData("relay.rate = '1MB'", "set relay.enabled 1", "relay.rate = '1MB'\nrelay.enabled = true\n")]
    [InlineData("relay = { rate = '1MB' }\n", "set relay.enabled 1", "relay = { enabled = true, rate = '1MB' }\n")]
    [InlineData("relay = { enabled = true, rate = '1MB' }\n", "unset relay.enabled", "relay = { rate = '1MB' }\n")]
    [InlineData("[relay]\nenabled = true\nrate = '1MB'\n", "unset relay.enabled", "[relay]\nrate = '1MB'\n")]
    [InlineData("[relay]\nenabled = true # x\n", "unset relay.enabled", "[relay]\n# x\n")]
    [InlineData("hub.no-proxy = [\n'a#', # x\n]\n", "set hub.no-proxy --add b",
        "# x\nhub.no-proxy = [\"a#\", \"b\"]\n")]
    [InlineData("hub.no-proxy = ['a', 'b']", "unset hub.no-proxy a", "hub.no-proxy = [\"b\"]")]
    [InlineData("", "set notify.to /a\"\\b", "[notify]\nto = [\"/a\\\"\\\\b\"]\n")]
    [InlineData(
        "[[limits.schedule]]\nwhen = 'sat'\nupload = '1MB'\n", "set limits.upload 2MB",
        "[[limits.schedule]]\nwhen = 'sat'\nupload = '1MB'\n\n[limits]\nupload = \"2MB\"\n")]
    public async Task Change_KeepsTheRestOfTheFile(string before, string command, string after)
    {
        await File.WriteAllBytesAsync(FilePath, Encoding.UTF8.GetBytes(before));
        Assert.Equal("", (await RunAsync(command)).Error);
        Assert.Equal(after, Encoding.UTF8.GetString(await File.ReadAllBytesAsync(FilePath)));
    }

    [Theory]
    [InlineData("limits.upload 20 Mb/s", true)]
    [InlineData("relay.rate 20mb", true)]
    [InlineData("limits.upload 20MB/s", false)]
    public async Task RateThatMayMeanBits_IsSaved_AndEachCommandWarns(string change, bool warns)
    {
        await File.WriteAllTextAsync(FilePath, "");
        CliResult[] results =
        [
            await RunAsync($"set {change}"),
            await RunAsync("show"),
            await CliRun.ExecuteAsync(["--state", _folder, "config", "check", FilePath]),
        ];
        foreach (var result in results)
            Assert.Equal((0, warns), (result.Code, result.Error.Contains("20Mbps", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task EverySetting_CanBeSetAndUnset_InTheSampleFile()
    {
        await File.WriteAllTextAsync(FilePath, SampleConfig.Generate());
        var settings = SettingTable.All.Where(setting => !setting.IsRepeated).ToList();
        foreach (var each in settings)
            await RunAsync($"set {each.Name} {(each.Example.Length > 0 ? each.Example : each.Default)}");
        var read = NodeSettings.Read(DaemonConfigSources.Empty with { File = FilePath });
        Assert.Equal(settings, read.Values.Select(value => value.Setting));
        foreach (var each in settings) await RunAsync($"unset {each.Name}");
        Assert.Equal(SampleConfig.Generate(), await File.ReadAllTextAsync(FilePath));
    }

    [Theory]
    [InlineData("", "set relay.rate fast", "is not a rate")]
    [InlineData("", "set uplod 1MB", "did you mean limits.upload?")]
    [InlineData("", "set donations.size 1GB", "donate")]
    [InlineData("", "set relay.rate --add 1MB", "not a list")]
    [InlineData("[relay\n", "set relay.rate 1MB", "w.toml:1")]
    public async Task BadInput_ChangesNothing(string before, string command, string message)
    {
        await File.WriteAllTextAsync(FilePath, before);
        var result = await RunAsync(command);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
        Assert.Equal((2, before), (result.Code, await File.ReadAllTextAsync(FilePath)));
    }

    [Fact]
    public async Task FileWithTwoErrors_CanBeRepairedOneSettingAtATime()
    {
        await File.WriteAllTextAsync(FilePath, "[network]\ngossip-port = -1\nhttp-port = -2\n");
        Assert.Equal(2, (await RunAsync("set relay.enabled false")).Code);
        Assert.Contains("network.http-port", (await RunAsync("unset network.gossip-port")).Out);
        Assert.Equal(0, (await RunAsync("set network.http-port 7000")).Code);
        Assert.Equal("[network]\nhttp-port = 7000\n", await File.ReadAllTextAsync(FilePath));
    }

    [Theory]
    [InlineData("relay.rate = '5 MB/s'", "relay.rate", 0, "5 MB/s\n")]
    [InlineData("", "network.gossip-port", 0, "6890\n")]
    [InlineData("", "network.lan-port", 0, "")]
    [InlineData("[[donations]]\nsize = '1GB'\n[[donations]]\nsize = '2GB'\npath = '/b'", "donations.size", 0,
        "1GB\n2GB\n")]
    [InlineData("", "relay.rat", 2, "")]
    [InlineData("relay.rate = 'fast'", "relay.rate", 2, "")]
    public async Task Get_PrintsOnlyTheValue(string file, string setting, int code, string value)
    {
        await File.WriteAllTextAsync(FilePath, file);
        var result = await RunAsync($"get {setting}");
        Assert.Equal((code, value), (result.Code, result.Out));
    }

    [Fact]
    public async Task LinkAndMode_AreKept_ExceptThatASecretClosesTheFile()
    {
        var target = Path.Combine(_folder, "target");
        await File.WriteAllTextAsync(target, "");
        File.SetUnixFileMode(target, (UnixFileMode)0b110_110_100);
        File.CreateSymbolicLink(FilePath, target);
        await RunAsync("set relay.enabled false");
        Assert.Equal((UnixFileMode)0b110_110_100, File.GetUnixFileMode(target));
        var result = await RunAsync("set notify.to https://example.org/token");
        Assert.DoesNotContain("token", result.Out + result.Error, StringComparison.Ordinal);
        Assert.Equal((UnixFileMode)0b110_110_000, File.GetUnixFileMode(target));
    }

    private Task<CliResult> RunAsync(string command) =>
        CliRun.ExecuteAsync(["--state", _folder, "config", .. command.Split(' '), "--config", FilePath]);
}
