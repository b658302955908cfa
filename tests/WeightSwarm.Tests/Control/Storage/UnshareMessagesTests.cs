using WeightSwarm.Control.Storage;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Control.Storage;

public sealed class UnshareMessagesTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void LastCopy_LeadsToWithdraw_UnlessTheOriginHasTheModel(bool isHosted)
    {
        var reply = new UnshareReply { InfoHashV2 = "ab", LastCopy = true, Hosted = isHosted };

        var effect = Assert.Single(UnshareMessages.DescribeEffects(reply));

        Assert.Contains("reported as lost", effect, StringComparison.Ordinal);
        Assert.Equal(!isHosted, effect.Contains("weightswarm withdraw", StringComparison.Ordinal));
    }
}
