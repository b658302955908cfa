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
    private readonly List<Task<RunResult>> _verbs = [];

    /// <summary>Waits for the commands that were started on the victim.</summary>
    public async Task EndAsync()
    {
        foreach (var verb in _verbs) await verb;
    }

    public async Task<string> DownloadAsync(IReadOnlySet<SliceName> held, bool toTheEnd)
    {
        await round.GiveAsync();
        // While the other donor is draining, every slice goes to the victim.
        if (toTheEnd || random.Next(2) == 0) await round.Donor.AskAsync("drain");
        if (round.MayAddModel && (random.Next(3) == 0 || round.MissingBytes(held) == 0)) await round.AddModelAsync();
        var begun = await round.Victim.ReceivedAsync();
        var missing = round.MissingBytes(held);
        var wanted = toTheEnd ? missing : random.NextInt64(1, missing);
        await MomentAsync(async () => await round.Victim.ReceivedAsync() - begun >= wanted, seconds: 12);
        var after = await RestAsync(toTheEnd ? 120 : 30);
        var got = await round.Victim.ReceivedAsync() - begun;
        return $"{got} of {missing} bytes received, {after} ms later";
    }

    public async Task<string> VerifyAsync()
    {
        _verbs.Add(round.Victim.RunAsync("verify"));
        return $"{await RestAsync(700)} ms after the request";
    }

    public async Task<string> ReleaseAsync()
    {
        await round.Donor.AskAsync("drain", "cancel");
        var how = random.Next(4);
        var asked = how switch
        {
            0 => "drain",
            1 => "donate 0",
            _ => $"donate {random.Next(1, 20).ToString(CultureInfo.InvariantCulture)}MiB",
        };
        // The result is ignored, because the command fails if the donation was already withdrawn.
        await round.Victim.RunAsync(
            [.. asked.Split(' '), .. how == 0 ? Array.Empty<string>() : [round.Swarm.DonationOf(1)]]);
        var words = random.Next(4) switch
        {
            0 => "",
            1 => "slices from the trash",
            _ => "released slice",
        };
        var from = round.Victim.Log.Length;
        var times = random.Next(1, 5);
        if (words.Length > 0) await MomentAsync(() => Task.FromResult(Times(words, from) >= times), seconds: 15);
        var after = await RestAsync(words.Length > 0 ? 60 : 8000);
        return $"{asked}: {Times(words, from)} times '{words}', {after} ms later";
    }

    public async Task<string> HealAsync()
    {
        await round.GiveAsync();
        // Slices that were being released may have gone since the round last checked.
        var held = await round.HeldAsync(round.Victim);
        if (held.Count == 0) return $"nothing left to corrupt, {await RestAsync(40)} ms later";
        var slice = held.ElementAt(random.Next(held.Count));
        round.Spoil(slice);
        var from = round.Victim.Log.Length;
        _verbs.Add(round.Victim.RunAsync("verify"));
        string[] all = ["", "is withdrawn", "fetched again", "held again"];
        var words = all[random.Next(all.Length)];
        if (words.Length > 0) await MomentAsync(() => Task.FromResult(Times(words, from) > 0), seconds: 12);
        return $"{slice} corrupted: '{words}', {await RestAsync(words.Length > 0 ? 40 : 900)} ms later";
    }

    /// <summary>Waits for a condition, and returns normally if it times out.</summary>
    private static Task MomentAsync(Func<Task<bool>> moment, int seconds)
    {
        var begun = Stopwatch.GetTimestamp();
        return Eventually.True(
            async () => Stopwatch.GetElapsedTime(begun).TotalSeconds > seconds || await moment(),
            TimeSpan.FromMinutes(1), () => "nothing");
    }

    private async Task<int> RestAsync(int mostMs)
    {
        var ms = random.Next(mostMs);
        var begun = Stopwatch.GetTimestamp();
        await Eventually.True(
            () => Stopwatch.GetElapsedTime(begun).TotalMilliseconds >= ms, TimeSpan.FromMinutes(1), () => "time");
        return ms;
    }

    private int Times(string words, int from) =>
        words.Length == 0 ? 0 : round.Victim.Log[from..].Split(words).Length - 1;
}
