using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli;

/// <summary>A daemon reads its settings from a file and reloads them while running.</summary>
public sealed class ConfigurationTests : IDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly WorkFolder _work = new();

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task Reload_AppliesValidChanges_AndKeepsSettingsOnError()
    {
        var file = _work.At("weightswarm.toml");
        await File.WriteAllTextAsync(file, "[limits]\nupload = \"5 MB/s\"\n");
        // Processes started under nohup, including these tests, inherit an ignored SIGHUP.
        await using var daemon = await DaemonProcess.StartAsync(
            _work.At("state"), new DaemonStart { Config = file, Wrapper = ["env", "--default-signal=HUP"] });
        Assert.Equal((5_000_000, "file"), await GetUploadLimitAsync());

        await File.WriteAllTextAsync(file, "[limits]\nupload = \"6 MB/s\"\n[log]\nlevel = \"debug\"\n");
        await daemon.SignalAsync("HUP");
        await Eventually.True(
            async () => await GetUploadLimitAsync() == (6_000_000, "file"), _timeout, () => daemon.LogTail);
        var level = FindSetting(await daemon.AskAsync("config"), "log.level");
        Assert.Equal("debug", level.GetProperty("after_restart").GetProperty("value").GetString());

        await File.WriteAllTextAsync(file, "[limits]\nupload = 7 MB/s\n");
        var rejected = await daemon.RunAsync("config", "reload");
        Assert.Equal(2, rejected.ExitCode);
        Assert.Contains($"{file}:2: text must be quoted", rejected.Error, StringComparison.Ordinal);
        Assert.Equal((6_000_000, "file"), await GetUploadLimitAsync());
        await daemon.WaitForLogAsync("the previous settings remain in effect");
        Assert.Contains("configuration-refused", await GetProblemsAsync());

        await File.WriteAllTextAsync(file, "[limits]\nupload = \"7 MB/s\"\n");
        await daemon.AskAsync("limits", "set", "--up", "1MB");
        await daemon.AskAsync("config", "reload");
        Assert.Equal((1_000_000, "command"), await GetUploadLimitAsync());
        Assert.DoesNotContain("configuration-refused", await GetProblemsAsync());
        await daemon.AskAsync("limits", "clear");
        Assert.Equal((7_000_000, "file"), await GetUploadLimitAsync());

        async Task<IEnumerable<string?>> GetProblemsAsync() => (await daemon.AskAsync("status")).GetProperty("troubles")
            .EnumerateArray().Select(diagnostic => diagnostic.GetProperty("name").GetString());

        async Task<(long Rate, string? Source)> GetUploadLimitAsync() => (
            (await daemon.AskAsync("limits")).GetProperty("in_force").GetProperty("up_bytes_per_second").GetInt64(),
            FindSetting(await daemon.AskAsync("config"), "limits.upload").GetProperty("source").GetString());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task LimitsSetAndConfigSet_TheLaterTakesEffect_AndChangesNoOtherLimit(bool isRunning)
    {
        var file = _work.At("weightswarm.toml");
        await File.WriteAllTextAsync(file, "");
        await using var daemon = await DaemonProcess.StartAsync(_work.At("state"), new DaemonStart { Config = file });
        await daemon.AskAsync("limits", "set", "--up", "1MB", "--down", "2MB", "--monthly", "3GB");

        await ConfigureAsync(file, "set", "limits.upload", "5MB");
        Assert.Equal((5_000_000, 2_000_000, "3.0 GB"), await GetLimitsAsync());

        // Another file's setting is not this daemon's.
        await daemon.AskAsync("limits", "set", "--up", "4MB");
        await ConfigureAsync(_work.At("other.toml"), "set", "limits.upload", "6MB");
        Assert.Equal((4_000_000, 2_000_000, "3.0 GB"), await GetLimitsAsync());

        // Neither of these commands changes the file.
        await ConfigureAsync(file, "set", "limits.upload", "5MB");
        await ConfigureAsync(file, "unset", "limits.download");
        Assert.Equal((5_000_000, 0, "3.0 GB"), await GetLimitsAsync());

        await daemon.AskAsync("limits", "set", "--up", "7MB");
        await ConfigureAsync(file, "set", "limits.monthly", "8GB");
        await daemon.KillAsync();
        await daemon.RestartAsync();
        Assert.Equal((7_000_000, 0, "8GB"), await GetLimitsAsync());

        await daemon.AskAsync("limits", "set", "--monthly", "9GB");
        await ConfigureAsync(file, "set", "limits.monthly", "unlimited");
        Assert.Equal((7_000_000, 0, "unlimited"), await GetLimitsAsync());

        async Task ConfigureAsync(string path, params string[] words)
        {
            if (!isRunning) await daemon.KillAsync();
            await daemon.AskAsync(["config", .. words, "--config", path]);
            if (!isRunning) await daemon.RestartAsync();
        }

        async Task<(long Up, long Down, string? Cap)> GetLimitsAsync()
        {
            var rates = (await daemon.AskAsync("limits")).GetProperty("in_force");
            return (
                rates.GetProperty("up_bytes_per_second").GetInt64(),
                rates.GetProperty("down_bytes_per_second").GetInt64(),
                FindSetting(await daemon.AskAsync("config"), "limits.monthly").GetProperty("value").GetString());
        }
    }

    [Fact]
    public async Task ConfiguredDonation_FollowsTheFile_UntilACommandOverridesIt()
    {
        var (file, disk) = (_work.At("weightswarm.toml"), _work.At("disk"));
        await WriteSizeAsync("30MB");
        await using var daemon = await DaemonProcess.StartAsync(
            _work.At("state"), new DaemonStart { Config = file });
        await Eventually.True(async () => (await GetSizeSettingAsync()).GetProperty("problem").GetString()?
            .Contains("does not exist: create it", StringComparison.Ordinal) == true, _timeout, () => daemon.LogTail);
        Directory.CreateDirectory(disk);
        await ReloadAsync("40MB", 40_000_000);
        await ReloadAsync("50MB", 50_000_000);
        await daemon.AskAsync("donate", "35MB", disk);
        await ReloadAsync("60MB", 35_000_000);
        Assert.Equal("command", (await GetSizeSettingAsync()).GetProperty("source").GetString());

        Task WriteSizeAsync(string size) =>
            File.WriteAllTextAsync(file, $"[[donations]]\nsize = \"{size}\"\npath = \"{disk}\"\n");

        async Task<JsonElement> GetSizeSettingAsync() => FindSetting(await daemon.AskAsync("config"), "donations.size");

        async Task ReloadAsync(string size, long donated)
        {
            await WriteSizeAsync(size);
            await daemon.AskAsync("config", "reload");
            await Eventually.True(async () => (await daemon.AskAsync("donations")).GetProperty("donations")
                .EnumerateArray().Select(each => each.GetProperty("quota_bytes").GetInt64()).SequenceEqual([donated]),
                _timeout, () => daemon.LogTail);
        }
    }

    private static JsonElement FindSetting(JsonElement config, string name) =>
        config.GetProperty("settings").EnumerateArray().Single(each => each.GetProperty("name").GetString() == name);
}
