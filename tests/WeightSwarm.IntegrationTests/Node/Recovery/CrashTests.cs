using System.Globalization;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Recovery;

/// <summary>
/// Sends SIGKILL at random points while downloading, verifying, publishing, releasing and repairing. After each kill:
/// slices recorded as verified are intact, advertised slices were recorded, no last copy is lost, and nothing recorded
/// is fetched again. WEIGHTSWARM_SEED repeats a run; WEIGHTSWARM_KILLS sets the number of kills in the soak test.
/// </summary>
public sealed class CrashTests(ITestOutputHelper output)
{
    private const int KillsPerRound = 25;

    [Fact]
    public Task Victim_KilledOnceInEachOperation_AdvertisesOnlyIntactSlices() =>
        RunAsync(Enum.GetValues<CrashOperation>().Length, ReadVariable("WEIGHTSWARM_SEED") ?? 1);

    /// <summary>Takes about 5 s per kill.</summary>
    [Fact]
    [Trait("takes", "soak")]
    public Task Victim_KilledAThousandTimes_AdvertisesOnlyIntactSlices() =>
        RunAsync(ReadVariable("WEIGHTSWARM_KILLS") ?? 1000,
            ReadVariable("WEIGHTSWARM_SEED") ?? Random.Shared.Next(1_000_000));

    private static int? ReadVariable(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private async Task RunAsync(int kills, int seed)
    {
        var tally = new CrashTally();
        for (var done = 0; done < kills; done += KillsPerRound, seed++)
            await RunAsync(seed, done, Math.Min(kills - done, KillsPerRound), tally);
        output.WriteLine(tally.ToString());
    }

    private async Task RunAsync(int seed, int first, int kills, CrashTally tally)
    {
        output.WriteLine($"seed {seed}: WEIGHTSWARM_SEED={seed} repeats these kills");
        await using var round = await CrashRound.StartAsync(seed, output);
        var number = first;
        try
        {
            for (; number < first + kills; number++) await round.KillAsync(number);
            await round.FinishAsync();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var logs = round.Swarm.Nodes.Select(
                (node, at) =>
                    $"-- node {at}: {(node.IsRunning ? "running" : $"exit {node.ExitCode}")}\n{node.LogTail}");
            Assert.Fail($"seed {seed}, kill {number - first} of its round: {e}\n{string.Join('\n', logs)}");
        }
        tally.Add(round);
    }
}
