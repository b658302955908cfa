using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>The machine runs on its battery, or on that of its power supply (UPS).</summary>
/// <param name="folder">/sys/class/power_supply, or one like it.</param>
/// <param name="settings">Whether the owner allows work all the same.</param>
internal sealed class Battery(string folder, LiveSettings settings) : IPauseSource
{
    /// <summary>As the kernel names them.</summary>
    public const string SystemFolder = "/sys/class/power_supply";

    /// <inheritdoc/>
    public PauseReason? Look() => settings.Latest.Get<bool>(SettingTable.WorkOnBattery) || !IsInUse(folder) ? null
        : new PauseReason(
            "battery", "while this machine runs on its battery",
            $"plug it in, or allow it: `{SettingTable.WorkOnBattery.Key} = true` in "
            + $"[{SettingTable.WorkOnBattery.Section}] of the configuration");

    /// <summary>Whether a battery feeds the machine. One without a battery never runs on it, and the battery of a
    /// mouse is not the machine's.</summary>
    /// <param name="folder">With a folder for each supply.</param>
    public static bool IsInUse(string folder)
    {
        var isDischarging = false;
        foreach (var supply in Supplies(folder))
        {
            if (Text(supply, "scope") == "Device") continue;
            if (Text(supply, "type") is "Battery" or "UPS") isDischarging |= Text(supply, "status") == "Discharging";
            else if (Text(supply, "online") == "1") return false;
        }
        return isDischarging;
    }

    private static string[] Supplies(string folder)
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

    private static string Text(string supply, string name)
    {
        try
        {
            return File.ReadAllText(Path.Combine(supply, name)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Not every supply says everything, and one may be pulled out just now.
            return "";
        }
    }
}
