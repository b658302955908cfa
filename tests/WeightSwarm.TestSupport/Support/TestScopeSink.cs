using Xunit.Sdk;
using Xunit.v3;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// Ends the <see cref="TestScope"/> of each collection, class and test, and saves its daemons' logs below
/// <paramref name="logFolder"/> if it fails.
/// </summary>
internal sealed class TestScopeSink(IMessageSink next, string logFolder) : IMessageSink
{
    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestCollectionFinished end: TestScope.End(end.TestCollectionUniqueID); break;
            case ITestClassFinished { TestClassUniqueID: { } id }: TestScope.End(id); break;
            case ITestFinished end: TestScope.End(end.TestUniqueID); break;
            case ITestCollectionCleanupFailure failed: SaveLogs(failed.TestCollectionUniqueID); break;
            case ITestClassCleanupFailure failed: SaveLogs(failed.TestClassUniqueID); break;
            case ITestCleanupFailure failed: SaveLogs(failed.TestUniqueID); break;
            case TestFailed failed:
                failed.Output += SaveLogs(failed.TestUniqueID, failed.TestClassUniqueID, failed.TestCollectionUniqueID);
                break;
        }
        return next.OnMessage(message);
    }

    /// <summary>
    /// Saves the logs of the first of these scopes that was used. Returns a line for the test's output; empty if it had
    /// no daemons.
    /// </summary>
    private string SaveLogs(params IEnumerable<string?> ids)
    {
        try
        {
            var scope = ids.OfType<string>().Select(TestScope.Find).FirstOrDefault(found => found is not null);
            return scope?.SaveLogs(logFolder) is { } folder
                ? $"The daemons ran with WEIGHTSWARM_SEED={TestScope.RunSeed}. Their logs are in {folder}\n" : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"The daemons' logs could not be saved: {e.Message}\n";
        }
    }
}
