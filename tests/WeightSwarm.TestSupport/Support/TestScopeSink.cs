using Xunit.Abstractions;
using Xunit.Sdk;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// Gives each collection, class and test a <see cref="TestScope"/>, and saves its daemons' logs below
/// <paramref name="logFolder"/> if it fails. xunit must report its messages synchronously, in the test's own context.
/// </summary>
internal sealed class TestScopeSink(IMessageSink next, string logFolder)
    : Xunit.LongLivedMarshalByRefObject, IMessageSink
{
    private readonly Lock _lock = new();

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestCollectionStarting start: TestScope.Enter(start.TestCollection.DisplayName); break;
            case ITestClassStarting start: TestScope.Enter(start.TestClass.Class.Name); break;
            case ITestStarting start: TestScope.Enter(start.Test.DisplayName); break;
            case ITestClassCleanupFailure or ITestCollectionCleanupFailure: SaveLogs(); break;
            case ITestFailed failed:
                message = new TestFailed(
                    failed.Test, failed.ExecutionTime, failed.Output + SaveLogs(), failed.ExceptionTypes,
                    failed.Messages, failed.StackTraces, failed.ExceptionParentIndices);
                break;
        }
        lock (_lock) return next.OnMessage(message);
    }

    /// <summary>Returns a line for the test's output; empty if it had no daemons.</summary>
    private string SaveLogs()
    {
        try
        {
            return TestScope.Current.SaveLogs(logFolder) is { } folder
                ? $"The daemons ran with WEIGHTSWARM_SEED={TestScope.RunSeed}. Their logs are in {folder}\n" : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"The daemons' logs could not be saved: {e.Message}\n";
        }
    }
}
