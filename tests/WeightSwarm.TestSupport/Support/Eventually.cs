using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace WeightSwarm.Tests.Support;

/// <summary>Waits for conditions. This is the only place where tests wait in real time.</summary>
public static class Eventually
{
    private static readonly TimeSpan _minInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan _maxInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Polls until the condition holds, and fails the test if the deadline passes first.</summary>
    /// <param name="condition">Polled after 10 ms, backing off to 100 ms, because a query can cost a daemon more than
    /// its own work.</param>
    /// <param name="deadline">Should be generous: it only limits how long a failing test takes.</param>
    /// <param name="describe">Describes the actual state for the failure message.</param>
    public static Task True(Func<bool> condition, TimeSpan deadline, Func<string> describe) =>
        True(() => Task.FromResult(condition()), deadline, describe);

    /// <summary>Polls until an asynchronous condition holds, and fails the test if the deadline passes first.</summary>
    /// <param name="condition">Polled after 10 ms, backing off to <paramref name="maxInterval"/>.</param>
    /// <param name="deadline">Should be generous: it only limits how long a failing test takes.</param>
    /// <param name="describe">Describes the actual state for the failure message.</param>
    /// <param name="maxInterval">The longest pause between polls; null for 100 ms.</param>
    public static async Task True(
        Func<Task<bool>> condition, TimeSpan deadline, Func<string> describe, TimeSpan? maxInterval = null)
    {
        var longest = maxInterval ?? _maxInterval;
        var started = Stopwatch.GetTimestamp();
        var interval = _minInterval;
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(started) > deadline)
                Assert.Fail($"timed out after {deadline.TotalSeconds:0.#} s; current state: {describe()}");
            await Task.Delay(interval);
            interval = interval * 1.25 < longest ? interval * 1.25 : longest;
        }
    }

    /// <summary>Blocks until a cheap condition holds, and fails the test if the deadline passes first.</summary>
    public static void TrueBlocking(Func<bool> condition, TimeSpan deadline, Func<string> describe)
    {
        if (!SpinWait.SpinUntil(condition, deadline))
            Assert.Fail($"timed out after {deadline.TotalSeconds:0.#} s; current state: {describe()}");
    }

    /// <summary>Yields 0, 1, 2, … once per period until cancelled. Drives background work while a test waits.</summary>
    public static async IAsyncEnumerable<int> Every(
        TimeSpan period, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(period);
        for (var tick = 0; await timer.WaitForNextTickAsync(cancellation); tick++) yield return tick;
    }

    /// <summary>Awaits the task, and fails the test if it does not complete by the deadline.</summary>
    public static async Task<T> Ends<T>(Task<T> task, TimeSpan deadline, Func<string> describe)
    {
        await True(() => task.IsCompleted, deadline, describe);
        return await task;
    }

    /// <summary>Awaits the task, and fails the test if it does not complete by the deadline.</summary>
    public static async Task Ends(Task task, TimeSpan deadline, Func<string> describe)
    {
        await True(() => task.IsCompleted, deadline, describe);
        await task;
    }
}
