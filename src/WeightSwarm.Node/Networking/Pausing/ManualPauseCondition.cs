using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>A pause requested by the owner, either timed or until resumed. Persists across restarts.</summary>
public sealed class ManualPauseCondition(NodeStore store, Clock clock) : IPauseCondition
{
    /// <summary>The name of the only pause reason that <c>resume</c> ends.</summary>
    public const string Name = "owner";

    private readonly Lock _lock = new();
    private NodePauseRequest? _request = store.Values.Pause.Get();

    // Monotonic time at which the pause was requested or loaded.
    private long _sinceMs = clock.Now.MonotonicMs;

    /// <summary>Sets the owner's pause request, or resumes work if null. The change is durable on return.</summary>
    public void Set(NodePauseRequest? request)
    {
        var now = clock.Now;
        if (request is not null) request = request with { DurationMs = request.UntilMs - now.UnixMs };
        lock (_lock)
        {
            store.Values.Pause.Save(request);
            (_request, _sinceMs) = (request, now.MonotonicMs);
        }
    }

    /// <inheritdoc/>
    public PauseReason? Check()
    {
        if (GetCurrentRequest() is not { } request) return null;
        var now = clock.Time.GetUtcNow();
        if (request.UntilMs is not { } until)
            return new PauseReason(
                Name, "until you run `weightswarm resume`", "run `weightswarm resume` to continue");
        var end = DateTimeOffset.FromUnixTimeMilliseconds(until);
        return new PauseReason(
            Name, $"until {FormatEnd(end, now)}", "run `weightswarm resume` to continue now", until);
    }

    /// <summary>
    /// Returns the active pause request and clears an expired one. If the clock was set back, the pause still lasts no
    /// longer than its requested duration.
    /// </summary>
    private NodePauseRequest? GetCurrentRequest()
    {
        const long toleranceMs = 60_000;
        lock (_lock)
        {
            if (_request is not { UntilMs: { } untilMs } request) return _request;
            var now = clock.Now;
            var maxLeftMs = request.DurationMs - (now.MonotonicMs - _sinceMs);
            if (untilMs - now.UnixMs > maxLeftMs + toleranceMs) untilMs = now.UnixMs + maxLeftMs!.Value;
            if (untilMs > now.UnixMs) return request with { UntilMs = untilMs };
            // The clock may be ahead; the pause then resumes once it is corrected.
            if (maxLeftMs > 0) return null;
            // If it stayed stored, the pause would apply again after a boot with the clock in the past.
            Set(null);
            return null;
        }
    }

    /// <summary>Formats a pause's end in local time: "18:30", "Tuesday 18:30" or "3 May 2027 18:30".</summary>
    private string FormatEnd(DateTimeOffset end, DateTimeOffset now) =>
        TimeZoneInfo.ConvertTime(end, clock.Time.LocalTimeZone).ToString(
            end - now <= TimeSpan.FromHours(12) ? "HH:mm"
                : end - now < TimeSpan.FromDays(6) ? "dddd HH:mm" : "d MMMM yyyy HH:mm", CultureInfo.InvariantCulture);
}
