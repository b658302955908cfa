using System.Collections.Concurrent;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Why a receiver cannot be told now.</summary>
/// <param name="Name">How it may be called.</param>
/// <param name="SinceMs">Unix milliseconds of the first try that failed.</param>
/// <param name="Tries">How many have failed since.</param>
/// <param name="NextMs">When it is tried again.</param>
/// <param name="Problem">What the last one ended with.</param>
/// <param name="IsTrouble">It has been so for long enough to be one.</param>
internal sealed record Undelivered(
    string Name, long SinceMs, int Tries, long NextMs, string Problem, bool IsTrouble);

/// <summary>Which receivers cannot be told, while this daemon runs. After a while that is a trouble itself, and other
/// receivers are told of it. May be used from any thread.</summary>
internal sealed class Deliveries : ITroubleSource
{
    private readonly ConcurrentDictionary<string, Undelivered> _failing = new(StringComparer.Ordinal);

    /// <summary>Null where the last try succeeded, or there was none.</summary>
    public Undelivered? Of(string address) => _failing.GetValueOrDefault(address);

    /// <summary>Whether a retry must wait. A wait above the maximum means that the clock was set back.</summary>
    public bool IsBackingOff(string address, NoticeTimes times, long nowMs) =>
        Of(address) is { } failing && nowMs < failing.NextMs && failing.NextMs - nowMs <= times.PatienceMs;

    /// <summary>A try succeeded, or nobody is to be told there any more.</summary>
    public void Forget(string address) => _failing.TryRemove(address, out _);

    /// <summary>A try failed: the next one waits twice as long.</summary>
    public void Fail(Receiver receiver, string problem, NoticeTimes times, long nowMs)
    {
        var before = Of(receiver.Address) ?? new Undelivered(receiver.Name, nowMs, 0, 0, "", false);
        var wait = Math.Min((times.GapMs / 16) << Math.Min(before.Tries, 16), times.PatienceMs);
        _failing[receiver.Address] = new Undelivered(
            before.Name, before.SinceMs, before.Tries + 1, nowMs + wait, problem,
            nowMs - before.SinceMs >= times.PatienceMs);
    }

    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<Trouble>>([.. _failing.Values.Where(failing => failing.IsTrouble)
            .Select(failing => new Trouble(
                TroubleKinds.NotTold, failing.Name, $"Messages do not reach {failing.Name}: {failing.Problem}",
                "When that is mended, `weightswarm notify test` tries it at once")
            {
                SinceMs = failing.SinceMs,
            })]);
}
