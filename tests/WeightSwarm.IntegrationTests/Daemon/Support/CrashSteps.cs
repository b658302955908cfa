using System.Diagnostics;
using System.Globalization;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Daemon.Support;

/// <summary>The operation in progress when the victim is killed.</summary>
internal enum CrashOperation
{
    /// <summary>Receiving pieces.</summary>
    Download,
    /// <summary>Running a requested verification.</summary>
    Verify,
    /// <summary>Flushing, recording and advertising after the last piece has arrived.</summary>
    Publish,
    /// <summary>Handing over slices or emptying the trash.</summary>
    Release,
    /// <summary>Withdrawing, quarantining and fetching a corrupt piece again.</summary>
    Heal,
}

/// <summary>
/// Drives the victim to a random point in an operation. Each step returns a description of that point.
/// </summary>
internal sealed class CrashSteps(CrashRound round, Random random)
{
    private readonly List<Task<RunResult>> _commands = [];

    /// <summary>Waits for the commands that were started on the victim.</summary>
    public async Task WaitForCommandsAsync()
    {
        foreach (var command in _commands) await command;
    }

    public async Task<string> DownloadAsync(IReadOnlySet<SliceName> held, bool toTheEnd)
    {
        await round.ResumeDonationAsync();
        // While the other donor is draining, every slice goes to the victim.
        if (toTheEnd || random.Next(2) == 0) await round.Donor.AskAsync("drain");
        if (round.MayAddModel && (random.Next(3) == 0 || round.GetMissingBytes(held) == 0)) await round.AddModelAsync();
        var start = await round.Victim.GetReceivedBytesAsync();
        var missing = round.GetMissingBytes(held);
        var wanted = toTheEnd ? missing : random.NextInt64(1, missing);
        await WaitAtMostAsync(async () => await round.Victim.GetReceivedBytesAsync() - start >= wanted, seconds: 12);
        var after = await DelayRandomlyAsync(toTheEnd ? 120 : 30);
        var got = await round.Victim.GetReceivedBytesAsync() - start;
        return $"{got} of {missing} bytes received, {after} ms later";
    }

    public async Task<string> VerifyAsync()
    {
        _commands.Add(round.Victim.RunAsync("verify"));
        return $"{await DelayRandomlyAsync(700)} ms after the request";
    }

    public async Task<string> ReleaseAsync()
    {
        await round.Donor.AskAsync("drain", "cancel");
        var how = random.Next(4);
        var request = how switch
        {
            0 => "drain",
            1 => "donate 0",
            _ => $"donate {random.Next(1, 20).ToString(CultureInfo.InvariantCulture)}MiB",
        };
        // The result is ignored, because the command fails if the donation was already withdrawn.
        await round.Victim.RunAsync(
            [.. request.Split(' '), .. how == 0 ? Array.Empty<string>() : [round.Swarm.GetDonation(1)]]);
        var logText = random.Next(4) switch
        {
            0 => "",
            1 => "slices from the trash",
            _ => "moved slice",
        };
        var from = round.Victim.Log.Length;
        var times = random.Next(1, 5);
        if (logText.Length > 0)
            await WaitAtMostAsync(() => Task.FromResult(CountInLog(logText, from) >= times), seconds: 15);
        var after = await DelayRandomlyAsync(logText.Length > 0 ? 60 : 8000);
        return $"{request}: {CountInLog(logText, from)} times '{logText}', {after} ms later";
    }

    public async Task<string> HealAsync()
    {
        await round.ResumeDonationAsync();
        // Slices that were being released may have gone since the round last checked.
        var held = await round.GetHeldAsync(round.Victim);
        if (held.Count == 0) return $"nothing left to corrupt, {await DelayRandomlyAsync(40)} ms later";
        var slice = held.ElementAt(random.Next(held.Count));
        round.Corrupt(slice);
        var from = round.Victim.Log.Length;
        _commands.Add(round.Victim.RunAsync("verify"));
        string[] all = ["", "is withdrawn", "fetched again", "been repaired"];
        var logText = all[random.Next(all.Length)];
        if (logText.Length > 0)
            await WaitAtMostAsync(() => Task.FromResult(CountInLog(logText, from) > 0), seconds: 12);
        return $"{slice} corrupted: '{logText}', {await DelayRandomlyAsync(logText.Length > 0 ? 40 : 900)} ms later";
    }

    /// <summary>Waits for a condition, and returns normally if it times out.</summary>
    private static Task WaitAtMostAsync(Func<Task<bool>> condition, int seconds)
    {
        var start = Stopwatch.GetTimestamp();
        return Eventually.True(
            async () => Stopwatch.GetElapsedTime(start).TotalSeconds > seconds || await condition(),
            TimeSpan.FromMinutes(1), () => "nothing");
    }

    private async Task<int> DelayRandomlyAsync(int maxMs)
    {
        var ms = random.Next(maxMs);
        var start = Stopwatch.GetTimestamp();
        await Eventually.True(
            () => Stopwatch.GetElapsedTime(start).TotalMilliseconds >= ms, TimeSpan.FromMinutes(1), () => "time");
        return ms;
    }

    private int CountInLog(string logText, int from) =>
        logText.Length == 0 ? 0 : round.Victim.Log[from..].Split(logText).Length - 1;
}
