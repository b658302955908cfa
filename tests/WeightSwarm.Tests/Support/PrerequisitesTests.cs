using Xunit.Sdk;

namespace WeightSwarm.Tests.Support;

public sealed class PrerequisitesTests
{
    [Fact]
    public void MissingTool_IsANamedSkip_ButAFailureInCi()
    {
        var error = Assert.Throws<MissingPrerequisiteException>(() => Prerequisites.RequireTool("no-such-tool"));
        var failure = ExceptionUtility.ConvertExceptionToFailureInformation(new AggregateException(error));

        Assert.StartsWith("needs no-such-tool", SkippingTestFramework.FindSkipReason(failure, isCi: false));
        Assert.Null(SkippingTestFramework.FindSkipReason(failure, isCi: true));
    }

    [Fact]
    public void OtherFailure_IsNeverASkip() => Assert.Null(SkippingTestFramework.FindSkipReason(
        ExceptionUtility.ConvertExceptionToFailureInformation(new FileNotFoundException()), isCi: false));
}
