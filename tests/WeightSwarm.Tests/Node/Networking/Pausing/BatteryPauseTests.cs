using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Pausing;

public sealed class BatteryPauseTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public void MachineWithoutABattery_NeverRunsOnOne()
    {
        Assert.False(BatteryPause.IsOnBattery(_folder.At("nothing")));
        Supply("AC", ("type", "Mains"), ("online", "0"));
        Assert.False(BatteryPause.IsOnBattery(_folder.Root));
    }

    [Fact]
    public void Laptop_RunsOnItsBattery_UntilItIsPluggedIn()
    {
        Supply("AC", ("type", "Mains"), ("online", "0"));
        Supply("BAT0", ("type", "Battery"), ("status", "Discharging"));
        Assert.True(BatteryPause.IsOnBattery(_folder.Root));
        Supply("AC", ("online", "1"));
        Assert.False(BatteryPause.IsOnBattery(_folder.Root));
    }

    [Fact]
    public void BatteryOfAMouse_IsNotTheMachines()
    {
        Supply("hid-1", ("type", "Battery"), ("scope", "Device"), ("status", "Discharging"));
        Assert.False(BatteryPause.IsOnBattery(_folder.Root));
        Supply("ups", ("type", "UPS"), ("status", "Discharging"));
        Assert.True(BatteryPause.IsOnBattery(_folder.Root));
    }

    [Theory]
    [InlineData("u 0\n", false)]
    [InlineData("u 1\n", true)]
    [InlineData("u 2\n", false)]
    [InlineData("u 3\n", true)]
    [InlineData("u 4\n", false)]
    [InlineData("", false)]
    public void AnswerOfNetworkManager_IsRead(string answer, bool isMetered) =>
        Assert.Equal(isMetered, NetworkManagerLink.IsMetered(answer));

    public void Dispose() => _folder.Dispose();

    private void Supply(string name, params (string File, string Text)[] files)
    {
        Directory.CreateDirectory(_folder.At(name));
        foreach (var (file, text) in files) File.WriteAllText(Path.Combine(_folder.At(name), file), text + "\n");
    }
}
