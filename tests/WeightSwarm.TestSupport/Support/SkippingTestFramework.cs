using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// Outside CI, reports a test as skipped if it or its fixture threw <see cref="MissingPrerequisiteException"/>. xunit 2
/// can otherwise skip only before a test starts, which would need each test to list the tools of its helpers. Other
/// failures reach <see cref="TestScopeSink"/>.
/// </summary>
public sealed class SkippingTestFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    /// <summary>Returns why a failed test counts as skipped; null if it does not.</summary>
    internal static string? FindSkipReason(IFailureInformation failure, bool isCi)
    {
        var index = Array.IndexOf(failure.ExceptionTypes, typeof(MissingPrerequisiteException).FullName);
        return index < 0 || isCi ? null : failure.Messages[index];
    }

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName)
    {
        // tests/run sets it for this process's engine. Stock clients must not load our libtorrent.
        Environment.SetEnvironmentVariable("LD_LIBRARY_PATH", null);
        return new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);
    }

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions)
        {
            executionOptions.SetValue<bool?>("xunit.execution.SynchronousMessageReporting", true);
            var logFolder = Environment.GetEnvironmentVariable("TEST_LOG_FOLDER")
                ?? Path.Combine(AppContext.BaseDirectory, "logs");
            var sink = new SkippingSink(new TestScopeSink(executionMessageSink, logFolder));
            base.RunTestCases(testCases, sink, executionOptions);
        }
    }

    private sealed class SkippingSink(IMessageSink next) : LongLivedMarshalByRefObject, IMessageSink
    {
        public bool OnMessage(IMessageSinkMessage message) => next.OnMessage(
            message is ITestFailed failed && FindSkipReason(failed, Prerequisites.IsCi) is { } reason
                ? new TestSkipped(failed.Test, reason) : message);
    }
}
