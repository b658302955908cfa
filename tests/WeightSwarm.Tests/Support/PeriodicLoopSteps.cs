using System.Runtime.CompilerServices;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Support;

/// <summary>Drives a periodic loop that was never started, so that a test knows exactly how many passes ran.</summary>
internal static class PeriodicLoopSteps
{
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "OnStarting")]
    public static extern void Prepare(PeriodicLoop loop);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "RunOnceAsync")]
    public static extern Task RunPassAsync(PeriodicLoop loop, CancellationToken stopping);
}
