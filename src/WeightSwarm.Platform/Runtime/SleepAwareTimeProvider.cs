using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// The system's time, with timestamps that keep running while the machine is suspended. With the runtime's own, a
/// laptop that is awake for eight hours a day would take nine days over the three-day grace period of a dead peer.
/// </summary>
internal sealed class SleepAwareTimeProvider : TimeProvider
{
    private const int Monotonic = 1, BootTime = 7;

    private long _sleptSeconds;

    public override long GetTimestamp()
    {
        // Boot time first, so that a delay between the two calls can only make the difference too small.
        if (GetTime(BootTime, out var boot) == 0 && GetTime(Monotonic, out var awake) == 0)
        {
            var slept = boot.Seconds - awake.Seconds - (boot.Nanoseconds < awake.Nanoseconds ? 1 : 0);
            for (long known; slept > (known = Volatile.Read(ref _sleptSeconds));)
                Interlocked.CompareExchange(ref _sleptSeconds, slept, known);
        }
        return base.GetTimestamp() + Volatile.Read(ref _sleptSeconds) * TimestampFrequency;
    }

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
