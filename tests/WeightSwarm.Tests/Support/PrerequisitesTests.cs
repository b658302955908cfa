using Xunit.v3;

namespace WeightSwarm.Tests.Support;

public sealed class PrerequisitesTests
{
    [Fact]
    public void MissingTool_IsANamedSkip_ButAFailureInCi()
    {
        var error = Assert.Throws<MissingPrerequisiteException>(() => Prerequisites.RequireTool("no-such-tool"));
        var failure = ErrorMessage.FromException(new AggregateException(error), null);

        Assert.StartsWith("needs no-such-tool", SkippingTestFramework.FindSkipReason(failure, isCi: false));
        Assert.Null(SkippingTestFramework.FindSkipReason(failure, isCi: true));
    }

    [Fact]
    public void OtherFailure_IsNeverASkip() => Assert.Null(SkippingTestFramework.FindSkipReason(
        ErrorMessage.FromException(new FileNotFoundException(), null), isCi: false));
}
