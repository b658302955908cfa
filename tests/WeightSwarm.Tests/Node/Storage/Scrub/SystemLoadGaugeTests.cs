using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class SystemLoadGaugeTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("some avg10=0.13 avg60=99.00 avg300=0.25 total=66493267", false)]
    [InlineData("some avg10=40.00 avg60=0.13 avg300=0.25 total=66493267", false)]
    [InlineData("some avg10=40.01 avg60=0.13 avg300=0.25 total=66493267", true)]
    public void IsBusy_UsesTenSecondPressure(string pressure, bool busy) =>
        Assert.Equal(busy, CreateGauge(pressure, "90.00 9 9 1/2 3").IsBusy);

    [Theory]
    [InlineData("4.00 9.00 9.00 1/252 21196", false)]
    [InlineData("4.01 0.00 0.00 1/252 21196", true)]
    public void IsBusy_WithoutPressure_UsesLoadAverage(string loads, bool busy) =>
        Assert.Equal(busy, CreateGauge(pressure: null, loads).IsBusy);

    [Fact]
    public void IsBusy_WithoutData_IsFalse() => Assert.False(CreateGauge(pressure: null, "").IsBusy);

    [Fact]
    public void IsBusy_OnThisMachine_DoesNotThrow() => Assert.IsType<bool>(new SystemLoadGauge().IsBusy);

    private SystemLoadGauge CreateGauge(string? pressure, string loads)
    {
        if (pressure is not null) File.WriteAllText(_folder.At("io"), pressure + "\nfull avg10=0.00\n");
        File.WriteAllText(_folder.At("loadavg"), loads + "\n");
        return new SystemLoadGauge(_folder.At("io"), _folder.At("loadavg"), processors: 2);
    }
}
