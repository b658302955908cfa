using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Sites;
using static WeightSwarm.Tests.Import.Anywhere.TestCommit;

namespace WeightSwarm.Tests.Import.Anywhere;

public sealed class CopyTrialTests
{
    private const long Large = 1L << 30;

    private readonly TestCommit _commit = new();

    [Theory]
    [InlineData(First, Large, false, 61)]
    [InlineData(First, Large, true, 601)]
    [InlineData(Second, Large, false, 601)]
    [InlineData(First, 10_000_000L, false, 100)]
    public void SlowCopy_YieldsEarlyOnlyIfThereIsMuchToGain(string offered, long bytes, bool wasSlowToo, int seconds)
    {
        var (slow, other) = (Source(1, "a", First), Source(2, "b", offered));
        if (wasSlowToo) other.RecordSetback(100_000, TimeSpan.Zero);

        Assert.Equal(seconds, MeasureTurn(slow, bytes, rate: 100_000, _ => [slow, other]));
    }

    [Fact]
    public void Stall_IsNotBlamedOnAHolderThatWasJustFound()
    {
        RemoteSource[] all =
            [Source(1, "a", First), Source(2, "b", First), Source(3, "a", First), Source(4, "a", First)];

        Assert.Equal(12, MeasureTurn(all[0], Large, rate: 0, second => second < 11 ? all[..3] : all));
        Assert.Equal((1, 0), (all[2].Setbacks, all[3].Setbacks));
    }

    [Fact]
    public void Gateway_GetsLongerToStart()
    {
        var (gateway, other) = (Source(1, "a", First), Source(2, "b", First));
        gateway.Copy = gateway.Copy with { Gateways = GatewayUrl.ParseAll(["http://45.1.1.1:8080"]) };

        Assert.Equal(30, MeasureTurn(gateway, Large, rate: 0, _ => [gateway, other]));
    }

    private static int MeasureTurn(RemoteSource offer, long bytes, long rate, Func<int, RemoteSource[]> listOffers)
    {
        var trial = new CopyTrial(offer, bytes, TimeSpan.Zero, timeout: null);
        return Enumerable.Range(1, 1000).First(second =>
        {
            var done = second * rate;
            trial.Observe(new TransferStatus(done, done, false, 1, rate), false, TimeSpan.FromSeconds(second));
            return done >= bytes || trial.TryYield(listOffers(second));
        });
    }

    private RemoteSource Source(int host, string torrent, string path)
    {
        var offer = new RemoteSource(_commit.CreateCopy(host, torrent, path));
        offer.Pending[path] = offer.Copy.Coverage.Matches[0];
        return offer;
    }
}
