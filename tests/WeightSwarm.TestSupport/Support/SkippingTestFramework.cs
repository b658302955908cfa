using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// Outside CI, reports a test as skipped if it or its fixture threw <see cref="MissingPrerequisiteException"/>. xunit's
/// own skip would fail the test if it came from a fixture. Other failures reach <see cref="TestScopeSink"/>.
/// </summary>
public sealed class SkippingTestFramework : XunitTestFramework
{
    /// <summary>Returns why a failed test counts as skipped; null if it does not.</summary>
    internal static string? FindSkipReason(IErrorMetadata failure, bool isCi)
    {
        var index = Array.IndexOf(failure.ExceptionTypes, typeof(MissingPrerequisiteException).FullName);
        return index < 0 || isCi ? null : failure.Messages[index];
    }

    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly)
    {
        // tests/run sets it for this process's engine. Stock clients must not load our libtorrent.
        Environment.SetEnvironmentVariable("LD_LIBRARY_PATH", null);
        return new Executor(base.CreateExecutor(assembly));
    }

    private sealed class Executor(ITestFrameworkExecutor inner) : ITestFrameworkExecutor
    {
        public ValueTask RunTestCases(
            IReadOnlyCollection<ITestCase> testCases, IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions, CancellationToken? cancellationToken = null)
        {
            var logFolder = Environment.GetEnvironmentVariable("TEST_LOG_FOLDER")
                ?? Path.Combine(AppContext.BaseDirectory, "logs");
            var sink = new SkippingSink(new TestScopeSink(executionMessageSink, logFolder));
            return inner.RunTestCases(testCases, sink, executionOptions, cancellationToken);
        }
    }

    private sealed class SkippingSink(IMessageSink next) : IMessageSink
    {
        public bool OnMessage(IMessageSinkMessage message) => next.OnMessage(
            message is ITestFailed failed && FindSkipReason(failed, Prerequisites.IsCi) is { } reason
                ? ToSkipped(failed, reason) : message);

        private static TestSkipped ToSkipped(ITestFailed failed, string reason) => new()
        {
            AssemblyUniqueID = failed.AssemblyUniqueID,
            TestCollectionUniqueID = failed.TestCollectionUniqueID,
            TestClassUniqueID = failed.TestClassUniqueID,
            TestMethodUniqueID = failed.TestMethodUniqueID,
            TestCaseUniqueID = failed.TestCaseUniqueID,
            TestUniqueID = failed.TestUniqueID,
            ExecutionTime = failed.ExecutionTime,
            FinishTime = failed.FinishTime,
            Output = failed.Output,
            Warnings = failed.Warnings,
            Reason = reason,
        };
    }
}
