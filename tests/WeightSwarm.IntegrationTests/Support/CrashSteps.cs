using System.Diagnostics;
using System.Text.RegularExpressions;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>The operation in progress when the victim is killed.</summary>
internal enum CrashOperation
{
    /// <summary>Receiving pieces.</summary>
    Download,
    /// <summary>Running a requested verification.</summary>
    Verify,
    /// <summary>Flushing, recording and advertising after the last piece has arrived.</summary>
    Publish,
    /// <summary>Any point of handing over slices, starting from whatever the previous kill left.</summary>
    Release,
    /// <summary>Moving released slices to the trash.</summary>
    Trash,
    /// <summary>Erasing slices from the trash.</summary>
    Erase,
    /// <summary>Withdrawing a corrupt slice.</summary>
    Withdraw,
    /// <summary>Fetching a corrupt piece again.</summary>
    Refetch,
    /// <summary>Advertising a repaired slice.</summary>
    Repaired,
}

/// <summary>Drives the victim to a random point in an operation, and fails if it does not get there.</summary>
internal sealed class CrashSteps(CrashRound round, Random random)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    private readonly List<Task<RunResult>> _commands = [];

    /// <summary>Waits for the commands that were started on the victim.</summary>
    public async Task WaitForCommandsAsync()
    {
        foreach (var command in _commands) await command;
    }

    /// <summary>Returns a description of the point that was reached.</summary>
    public async Task<string> ReachAsync(CrashOperation operation)
    {
        if (operation != CrashOperation.Release) await round.FillVictimAsync();
        var (point, maxDelayMs) = operation switch
        {
            CrashOperation.Download => (await DownloadAsync(random.Next(1, CrashRound.ModelBytes)), 30),
            CrashOperation.Publish => (await DownloadAsync(CrashRound.ModelBytes), 120),
            CrashOperation.Verify => (Start("verify"), 300),
            CrashOperation.Release => (await ReleaseAsync(), 8000),
            CrashOperation.Trash => (await ReachLogAsync("moved slice .* to the trash", ReleaseAsync), 60),
            CrashOperation.Erase => (await ReachLogAsync("Erasing .*from the trash", ShrinkAsync), 2),
            CrashOperation.Withdraw => (await ReachLogAsync("is withdrawn", CorruptAsync), 40),
            CrashOperation.Refetch => (await ReachLogAsync("bad pieces .*fetched again", CorruptAsync), 40),
            CrashOperation.Repaired => (await ReachLogAsync("has been repaired", CorruptAsync), 40),
            _ => throw new ArgumentOutOfRangeException(nameof(operation)),
        };
        return $"{point}, {await DelayRandomlyAsync(maxDelayMs)} ms later";
    }

    private async Task<string> DownloadAsync(int bytes)
    {
        var start = await round.Victim.GetReceivedBytesAsync();
        await round.AddModelAsync();
        long received = 0;
        await Eventually.True(
            async () => (received = await round.Victim.GetReceivedBytesAsync() - start) >= bytes, _timeout,
            () => $"the victim has received {received} of {bytes} bytes");
        return $"{received} of {CrashRound.ModelBytes} bytes received";
    }

    private Task<string> ReleaseAsync() => random.Next(3) switch
    {
        0 => HandOverAsync("drain"),
        1 => HandOverAsync("donate", "0", round.Swarm.GetDonation(1)),
        _ => ShrinkAsync(),
    };

    /// <summary>Makes the victim's donation smaller than one model.</summary>
    private Task<string> ShrinkAsync() =>
        HandOverAsync("donate", $"{random.Next(1, 10)}MiB", round.Swarm.GetDonation(1));

    private async Task<string> HandOverAsync(params string[] command)
    {
        await round.ResumeDonationAsync();
        await round.Donor.AskAsync("drain", "cancel");
        await round.Victim.AskAsync(command);
        return string.Join(' ', command.Take(2));
    }

    private async Task<string> CorruptAsync()
    {
        var held = await round.GetHeldAsync(round.Victim);
        var slice = held.ElementAt(random.Next(held.Count));
        round.Corrupt(slice);
        Start("verify");
        return $"{slice} corrupted";
    }

    private string Start(string command)
    {
        _commands.Add(round.Victim.RunAsync(command));
        return $"{command} requested";
    }

    /// <summary>Runs a step and waits for the log line that it causes. Polling would miss a short operation.</summary>
    private async Task<string> ReachLogAsync(string pattern, Func<Task<string>> cause)
    {
        var logged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void OnLine(string line)
        {
            if (Regex.IsMatch(line, pattern)) logged.TrySetResult();
        }

        round.Victim.LineLogged += OnLine;
        var step = await cause();
        await logged.Task.WaitAsync(_timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        round.Victim.LineLogged -= OnLine;
        if (!logged.Task.IsCompleted)
            Assert.Fail($"{step}, but the victim did not log '{pattern}': {await round.Victim.RunAsync("plan")}");
        return $"{step}: '{pattern}'";
    }

    private async Task<int> DelayRandomlyAsync(int maxMs)
    {
        var ms = random.Next(maxMs);
        var start = Stopwatch.GetTimestamp();
        await Eventually.True(
            () => Stopwatch.GetElapsedTime(start).TotalMilliseconds >= ms, TimeSpan.FromMinutes(1), () => "time");
        return ms;
    }
}
