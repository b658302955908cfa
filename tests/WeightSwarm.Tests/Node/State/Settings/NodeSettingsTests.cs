using System.Collections.Immutable;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Settings;

public sealed class NodeSettingsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-settings-").FullName;

    private string Path => _folder + "/weightswarm.toml";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("a = ", "[", "")]
    [InlineData("a = ", "{a=", "1")]
    [InlineData("a = ", "[{a=", "1")]
    [InlineData("", "a.", "a = 1")]
    [InlineData("[", "a . 'b'.", "a]")]
    public void DeepNesting_IsAnError(string start, string level, string end)
    {
        Write(start + string.Concat(Enumerable.Repeat(level, 20_000)) + end);
        var settings = NodeSettings.Read(DaemonConfigSources.Empty with { File = Path });
        Assert.Contains("nested too deeply", Assert.Single(settings.Errors).Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/dev/zero", 1)]
    [InlineData("/dev/null", 0)]
    public void Device_IsReadOnlyUpToTheLimit(string device, int errors) =>
        Assert.Equal(errors, NodeSettings.Read(DaemonConfigSources.Empty with { File = device }).Errors.Count);

    [Fact]
    public void UnsetSettings_HaveDefaults()
    {
        var settings = NodeSettings.Read(DaemonConfigSources.Empty);
        Assert.Empty(settings.Errors);
        Assert.Equal(6890, settings.Get<int>(SettingTable.GossipPort));
        Assert.Empty(settings.GetAll<string>(SettingTable.DhtNodes));
        Assert.Equal("default", $"{settings.GetValue(SettingTable.Listen).Place}");
        Assert.Empty(RateLimitSettingsMapper.ToRules(settings));
    }

    [Fact]
    public void Precedence_IsFlagThenEnvironmentThenFile()
    {
        Write("[network]\ngossip-port = 1\ntorrent-port = 2\nhttp-port = 3\n");
        var settings = NodeSettings.Read(CreateInput(
            new()
            {
                ["WEIGHTSWARM_GOSSIP_PORT"] = "11",
                ["WEIGHTSWARM_TORRENT_PORT"] = "12",
                ["WEIGHTSWARM_LISTEN"] = "",
            },
            ("--gossip-port", "21")));
        Assert.Empty(settings.Errors);
        Assert.Equal(("21", "--gossip-port"), GetValueAndSource(settings, SettingTable.GossipPort));
        Assert.Equal(("12", "WEIGHTSWARM_TORRENT_PORT"), GetValueAndSource(settings, SettingTable.TorrentPort));
        Assert.Equal(("3", $"{Path}:4"), GetValueAndSource(settings, SettingTable.HttpPort));
        Assert.False(settings.IsSet(SettingTable.Listen), "an empty variable sets nothing");
    }

    [Theory]
    [InlineData("debug", LogLevel.Debug)]
    [InlineData("info", LogLevel.Information)]
    [InlineData("3", LogLevel.Warning)]
    [InlineData("loud", null)]
    public void LogLevel_FromEnvironment_IsReadOrReported(string text, LogLevel? level)
    {
        var settings = NodeSettings.Read(DaemonConfigSources.Empty with { Environment = _ => text });
        var isReported = settings.Errors.Any(fault => fault.Setting == SettingTable.LogLevel.Name);
        Assert.Equal(level, isReported ? null : settings.Get<LogLevel>(SettingTable.LogLevel));
    }

    [Fact]
    public void Limits_BecomeRulesInFileOrder_WithDefaultLast()
    {
        Write("""
            [limits]
            upload = "5 MB/s"

            [[limits.schedule]]
            when = ["mon-fri 08:00-18:00", "sat"]
            upload = "500kB"

            [[limits.schedule]]
            when = "22:00-06:00"
            download = "unlimited"
            """);
        var rules = RateLimitSettingsMapper.ToRules(ReadValid()).ToList();
        Assert.Equal(["mon-fri 08:00-18:00; sat", "22:00-06:00", ""], rules.Select(rule => rule.When));
        Assert.Equal([500_000, null, 5_000_000], rules.Select(rule => rule.Up));
        Assert.Equal([null, 0, null], rules.Select(rule => rule.Down));
    }

    [Fact]
    public void Errors_FromAllSources_AreReportedWithLineValueAndRemedy()
    {
        Write("""
            [limits]
            upload = fast
            downlaod = "5 MB/s"
            download = "5 kB/s"
            [network]
            gossip_port = 7000
            upload = 3
            [[limits.schedule]]
            upload = "1 MB/s"
            """);
        var settings = NodeSettings.Read(CreateInput(
            new() { ["WEIGHTSWARM_LISTEN"] = "a/b" }, ("--http-port", "65536")));
        Assert.Equal(
            [
                "WEIGHTSWARM_LISTEN: 'a/b' is not an IP address or an interface name: write an address such as " +
                "0.0.0.0, 127.0.0.1 or ::, or a name that `ip link` lists, such as wg0",
                "--http-port: '65536' is not a port: write a number from 0 to 65535",
                $"{Path}:2: text must be quoted: write upload = \"fast\"",
                $"{Path}:3: limits.downlaod: there is no such setting; did you mean download under [limits]?",
                $"{Path}:4: limits.download: '5 kB/s' is not a rate: write a rate from 10.0 kB to 2.1 GB per second, " +
                "such as 5 MB/s, or unlimited",
                $"{Path}:6: network.gossip_port: there is no such setting; did you mean gossip-port under [network]?",
                $"{Path}:7: network.upload: there is no such setting; did you mean upload under [limits]?",
                $"{Path}:8: limits.schedule.when: this setting is missing: write when = \"mon-fri 08:00-18:00\" " +
                $"under " +
                "[[limits.schedule]]",
            ],
            settings.Errors.Select(fault => $"{fault}"));
    }

    [Theory]
    [InlineData("upload = 5 MB/s # fast", "text must be quoted: write upload = \"5 MB/s\"")]
    [InlineData("upload = “5 MB/s”", "text must be quoted: write upload = \"5 MB/s\"")]
    [InlineData("upload: 5 MB/s", "write upload = \"5 MB/s\"")]
    [InlineData("upload\u00A0= \"5 MB/s\"", "non-standard space")]
    [InlineData("upload =", "upload has no value")]
    [InlineData("upload", "write NAME = VALUE")]
    [InlineData("upload = \"1 MB\"\nupload = \"2 MB\"", "upload is already defined above")]
    [InlineData("upload = \"C:\\Users\"", "write upload = 'C:\\Users'")]
    [InlineData("[network", "write a section as [name]")]
    [InlineData("upload = [\"1 MB\", \"2 MB\"]", "this setting takes one value")]
    [InlineData("schedule = 3", "there is no such setting")]
    [InlineData("schedule.when = \"sat\"", "this setting belongs under [[limits.schedule]]")]
    public void InvalidLine_IsExplained(string line, string problem)
    {
        Write($"[limits]\n{line}\n");
        var fault = Assert.Single(NodeSettings.Read(CreateInput([])).Errors);
        Assert.Contains(problem, fault.Problem, StringComparison.Ordinal);
        Assert.Equal(line.Contains('\n', StringComparison.Ordinal) ? 3 : 2, fault.Place.Line);
    }

    [Theory]
    [InlineData("proxy = http://me:s3cret@proxy.example:3128")]
    [InlineData("proxy: http://me:s3cret@proxy.example:3128")]
    [InlineData("proxy = \"http://me:s3cret@proxy.example:3128")]
    public void InvalidLine_IsShownWithoutThePasswordInItsUrl(string line)
    {
        Write($"[hub]\n{line}\n");
        var fault = Assert.Single(NodeSettings.Read(CreateInput([])).Errors);
        Assert.Contains("http://me:***@proxy.example:3128", fault.Problem, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", fault.Value, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\n", "utf-8", false)]
    [InlineData("\r\n", "utf-8", true)]
    [InlineData("\r", "utf-8", false)]
    [InlineData("\r\n", "utf-16", true)]
    public void File_WithCommonEncodingsAndLineEndings_IsRead(string end, string encoding, bool hasBom)
    {
        var text = "# Größe, 速さ\n[limits]\n\tupload\t=\t'5 MB/s'\t# schnell\n"
            .Replace("\n", end, StringComparison.Ordinal);
        var code = Encoding.GetEncoding(encoding);
        File.WriteAllBytes(Path, [.. hasBom ? code.GetPreamble() : [], .. code.GetBytes(text)]);
        Assert.Equal(5_000_000, ReadValid().Get<int>(SettingTable.Upload));
    }

    [Fact]
    public void Latin1File_IsRead_IfNonAsciiIsOnlyInCommentLines()
    {
        File.WriteAllText(Path, "# für zu Hause\n[limits]\nupload = '5 MB/s'\n", Encoding.Latin1);
        Assert.Equal(5_000_000, ReadValid().Get<int>(SettingTable.Upload));
        File.WriteAllText(Path, "[limits]\nupload = '5 MB/s' # für zu Hause\n", Encoding.Latin1);
        Assert.Contains("not valid UTF-8", Assert.Single(NodeSettings.Read(CreateInput([])).Errors).Problem,
            StringComparison.Ordinal);
    }

    [Fact]
    public void MissingFile_IsAnErrorOnlyIfExplicit()
    {
        Assert.Contains("there is no such file", Assert.Single(NodeSettings.Read(CreateInput([])).Errors).Problem,
            StringComparison.Ordinal);
        Assert.Empty(NodeSettings.Read(CreateInput([]) with { IsExplicit = false }).Errors);
    }

    [Theory]
    [InlineData(null, "", StateFolder.SystemPath, "/etc/weightswarm/weightswarm.toml", false)]
    [InlineData(null, "", "/home/ann/state", "/home/ann/state/weightswarm.toml", false)]
    [InlineData(
        null, "", "/home/ann/.local/state/weightswarm/", "/home/ann/.config/weightswarm/weightswarm.toml", false)]
    [InlineData(null, "/v.toml", StateFolder.SystemPath, "/v.toml", true)]
    [InlineData("/o.toml", "/v.toml", StateFolder.SystemPath, "/o.toml", true)]
    public void FilePath_IsExplicitOrDependsOnStateFolder(
        string? explicitPath, string variable, string state, string file, bool isExplicit)
    {
        var variables = new Dictionary<string, string> { ["HOME"] = "/home/ann", ["WEIGHTSWARM_CONFIG"] = variable };
        var input = DaemonConfigSources.Resolve(explicitPath, state, variables.GetValueOrDefault);
        Assert.Equal((file, isExplicit), (input.File, input.IsExplicit));
    }

    [Fact]
    public void SettingTable_IsConsistent()
    {
        foreach (var setting in SettingTable.All)
        {
            if (setting.Default.Length > 0) Assert.NotNull(setting.Kind.Read(setting.Default));
            if (setting.Example.Length > 0) Assert.NotNull(setting.Kind.Read(setting.Example));
            Assert.True(
                (setting.Default + setting.Example).Length > 0, $"{setting.Name} has neither a default nor an example");
        }
        Assert.Equal(SettingTable.All.Length, SettingTable.All.Select(setting => setting.Name).Distinct().Count());
        Assert.Equal(
            IPAddress.IPv6Any, NodeSettings.Read(DaemonConfigSources.Empty).Get<IPAddress>(SettingTable.Listen));
    }

    private static (string Text, string Place) GetValueAndSource(NodeSettings settings, Setting setting) =>
        (settings.GetValue(setting).Text, $"{settings.GetValue(setting).Place}");

    private void Write(string text) => File.WriteAllText(Path, text);

    private NodeSettings ReadValid()
    {
        var settings = NodeSettings.Read(CreateInput([]));
        Assert.Empty(settings.Errors);
        return settings;
    }

    private DaemonConfigSources CreateInput(
        Dictionary<string, string> variables, params (string Name, string Text)[] flags) =>
        new(
        Path, true, variables.GetValueOrDefault,
        flags.ToImmutableDictionary(flag => flag.Name, flag => ImmutableArray.Create(flag.Text)));
}
