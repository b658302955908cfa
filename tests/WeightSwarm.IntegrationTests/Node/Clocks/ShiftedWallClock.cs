using System.Globalization;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Clocks;

/// <summary>A wall clock for daemons, shifted with libfaketime. Their monotonic clock stays real.</summary>
internal sealed class ShiftedWallClock : IDisposable
{
    private readonly WorkFolder _folder = new();

    public ShiftedWallClock(int days = 0) => Shift(days);

    /// <summary>The NAME=VALUE pairs that load libfaketime, without the time to report.</summary>
    public static string[] Variables =>
    [
        $"LD_PRELOAD={FindLibrary()}", "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME_FORCE_MONOTONIC_FIX=0", "FAKETIME_DISABLE_SHM=1", "NO_FAKE_STAT=1",
    ];

    /// <summary>Start options for a daemon that uses this clock.</summary>
    public DaemonStart Start => new()
    {
        Wrapper = ["env", .. Variables, $"FAKETIME_TIMESTAMP_FILE={_folder.At("offset")}"],
    };

    /// <summary>Sets the offset from the real date. Running daemons follow within two seconds.</summary>
    public void Shift(int days)
    {
        File.WriteAllText(_folder.At("next"), days.ToString("+0;-0", CultureInfo.InvariantCulture) + "d\n");
        File.Move(_folder.At("next"), _folder.At("offset"), overwrite: true);
    }

    /// <summary>Stops daemons, starts them again on another day, and gives them the first one's new address.</summary>
    public async Task RestartOnAsync(int days, params DaemonProcess[] nodes)
    {
        await Task.WhenAll(nodes.Where(node => node.IsRunning).Select(node => node.StopAsync()));
        Shift(days);
        await Task.WhenAll(nodes.Select(node => node.RestartAsync()));
        await nodes[0].InviteAsync(nodes[1..]);
    }

    public void Dispose() => _folder.Dispose();

    private static string FindLibrary() => Directory.GetDirectories("/usr/lib")
        .Select(folder => Path.Combine(folder, "faketime", "libfaketimeMT.so.1")).FirstOrDefault(File.Exists)
        ?? throw new MissingPrerequisiteException("needs libfaketime: run ./deploy/packages --tests");
}
