using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Pauses work while the machine runs on battery or UPS power, unless the owner allows it.</summary>
internal sealed class BatteryPauseCondition(string folder, LiveSettings settings) : IPauseCondition
{
    /// <summary>The folder in which the kernel lists power supplies.</summary>
    public const string SystemFolder = "/sys/class/power_supply";

    public PauseReason? Check() => settings.Latest.Get<bool>(SettingTable.WorkOnBattery) || !IsOnBattery(folder) ? null
        : new PauseReason(
            "battery", "while this machine is on battery power",
            $"plug it in, or run `{Setting.ConfigCommand} set {SettingTable.WorkOnBattery.Name} true`");

    /// <summary>Whether the machine is running on battery, ignoring peripherals such as a mouse.</summary>
    public static bool IsOnBattery(string folder)
    {
        var isDischarging = false;
        foreach (var supply in ListSupplies(folder))
        {
            if (ReadAttribute(supply, "scope") == "Device") continue;
            if (ReadAttribute(supply, "type") is "Battery" or "UPS")
                isDischarging |= ReadAttribute(supply, "status") == "Discharging";
            else if (ReadAttribute(supply, "online") == "1") return false;
        }
        return isDischarging;
    }

    private static string[] ListSupplies(string folder)
    {
        try
        {
            return Directory.GetFileSystemEntries(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    // Not every supply has every attribute, and one may have just been unplugged.
    private static string ReadAttribute(string supply, string name) =>
        BoundedFileReader.ReadKernelFile(Path.Combine(supply, name));
}
