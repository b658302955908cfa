using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Pausing;

public sealed class BatteryPauseConditionTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public void MachineWithoutBattery_IsNotOnBattery()
    {
        Assert.False(BatteryPauseCondition.IsOnBattery(_folder.At("nothing")));
        WritePowerSupply("AC", ("type", "Mains"), ("online", "0"));
        Assert.False(BatteryPauseCondition.IsOnBattery(_folder.Root));
    }

    [Fact]
    public void Laptop_IsOnBattery_UntilPluggedIn()
    {
        WritePowerSupply("AC", ("type", "Mains"), ("online", "0"));
        WritePowerSupply("BAT0", ("type", "Battery"), ("status", "Discharging"));
        Assert.True(BatteryPauseCondition.IsOnBattery(_folder.Root));
        WritePowerSupply("AC", ("online", "1"));
        Assert.False(BatteryPauseCondition.IsOnBattery(_folder.Root));
    }

    [Fact]
    public void PeripheralBattery_IsIgnored_ButUpsCounts()
    {
        WritePowerSupply("hid-1", ("type", "Battery"), ("scope", "Device"), ("status", "Discharging"));
        Assert.False(BatteryPauseCondition.IsOnBattery(_folder.Root));
        WritePowerSupply("ups", ("type", "UPS"), ("status", "Discharging"));
        Assert.True(BatteryPauseCondition.IsOnBattery(_folder.Root));
    }

    [Theory]
    [InlineData("u 0\n", false)]
    [InlineData("u 1\n", true)]
    [InlineData("u 2\n", false)]
    [InlineData("u 3\n", true)]
    [InlineData("u 4\n", false)]
    [InlineData("", false)]
    public void IsMetered_ParsesNetworkManagerReply(string reply, bool isMetered) =>
        Assert.Equal(isMetered, NetworkManagerMeteredDetector.IsMetered(reply));

    public void Dispose() => _folder.Dispose();

    private void WritePowerSupply(string name, params (string File, string Text)[] files)
    {
        Directory.CreateDirectory(_folder.At(name));
        foreach (var (file, text) in files) File.WriteAllText(Path.Combine(_folder.At(name), file), text + "\n");
    }
}
