using System.Collections.Concurrent;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// The state of a notification receiver to which deliveries are failing: its display name, the times of the first
/// failed and the next attempt (Unix milliseconds), the number of consecutive failures and the last error.
/// <c>IsDiagnostic</c> is set once the failures have lasted long enough to be reported as a problem.
/// </summary>
public sealed record NotificationFailure(
    string Name, long SinceMs, int Tries, long NextMs, string Problem, bool IsDiagnostic);

/// <summary>
/// Tracks, in memory, the notification receivers that cannot be reached. A lasting failure is itself reported as a
/// problem to the other receivers. Thread-safe.
/// </summary>
public sealed class NotificationFailureTracker : IDiagnosticSource
{
    private readonly ConcurrentDictionary<string, NotificationFailure> _failing = new(StringComparer.Ordinal);

    /// <summary>Returns a receiver's failure state; null if the last attempt succeeded or there was none.</summary>
    public NotificationFailure? FindFailure(string address) => _failing.GetValueOrDefault(address);

    /// <summary>
    /// Whether the next delivery to a receiver must still wait. A remaining wait longer than the maximum backoff is
    /// ignored, because it means that the clock was set back.
    /// </summary>
    internal bool IsBackingOff(string address, NotificationTimings timings, long nowMs) =>
        FindFailure(address) is { } failing && nowMs < failing.NextMs && failing.NextMs - nowMs <= timings.TimeoutMs;

    /// <summary>Clears a receiver's failure state after a success or after its removal.</summary>
    public void Forget(string address) => _failing.TryRemove(address, out _);

    /// <summary>Records a failed attempt and doubles the backoff.</summary>
    internal void RecordFailure(
        NotificationRecipient recipient, string problem, NotificationTimings timings, long nowMs)
    {
        var before = FindFailure(recipient.Address) ?? new NotificationFailure(recipient.Name, nowMs, 0, 0, "", false);
        var wait = Backoff.Compute(timings.GapMs / 16, before.Tries, timings.TimeoutMs);
        _failing[recipient.Address] = new NotificationFailure(
            before.Name, before.SinceMs, before.Tries + 1, nowMs + wait, problem,
            nowMs - before.SinceMs >= timings.TimeoutMs);
    }

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        _failing.Values.Where(failing => failing.IsDiagnostic)
            .Select(failing => new Diagnostic(
                DiagnosticKinds.NotificationFailed, failing.Name,
                $"Cannot deliver notifications to {failing.Name}: {failing.Problem}",
                new RemedyAction(RemedyActionKind.TestNotifications, "notify test", "Send a test notification")
                    .Suggest(command => $"Once that is fixed, {command} retries immediately", "Once that is fixed"))
            {
                SinceMs = failing.SinceMs,
            });
}
