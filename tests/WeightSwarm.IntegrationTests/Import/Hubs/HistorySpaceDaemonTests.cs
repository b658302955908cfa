using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>History takes only the spare space of a donation.</summary>
public sealed class HistorySpaceDaemonTests
{
    private const int EarlierCommits = 4, TokenizerBytes = 400_000;

    [Fact]
    public async Task SmallerDonation_CostsOnlyHistory_WhichReturnsWithTheSpace()
    {
        await using var lab = await LabUnderTest.StartAsync(start: DaemonStart.WithHistory);
        var (swarm, disk) = (lab.Swarm, lab.Swarm.GetDonation(0));
        HubRepository? head = null;
        for (var commit = 0; commit <= EarlierCommits; commit++)
        {
            var folder = swarm.At($"commit{commit}");
            ModelFolder.Write(folder, LabUnderTest.Weights, 50_000, seed: 1);
            await File.WriteAllTextAsync(Path.Combine(folder, "tokenizer.json"), $"{commit}".PadRight(TokenizerBytes));
            head = new HubRepository(LabUnderTest.Model, folder, head);
        }
        lab.Hub.Add(head!);
        (await lab.AddAsync()).Succeeded();
        await swarm.UntilAsync(() => Task.FromResult(CountOnDisk() == EarlierCommits), "the history");
        var slices = await Swarm.CountSlicesAsync(swarm[0]);

        await swarm.DonateAsync(0, "1200kB");
        await swarm.SettleAsync();

        Assert.Equal(1, CountOnDisk());
        var donation = (await swarm[0].AskAsync("donations")).GetProperty("donations")[0];
        Assert.InRange(donation.GetProperty("used_bytes").GetInt64(), 2 * TokenizerBytes, 1_200_000);
        Assert.DoesNotContain("disk-full", await swarm.GetProblemsAsync(0));
        Assert.Equal(slices, await Swarm.CountSlicesAsync(swarm[0]));
        await swarm[0].AskAsync("verify", LabUnderTest.Model);

        await swarm.DonateAsync(0, "50MB");
        await swarm.UntilAsync(() => Task.FromResult(CountOnDisk() == EarlierCommits), "the history to return");

        int CountOnDisk() => Directory.GetFiles(disk, "SHA256SUMS-*", SearchOption.AllDirectories).Length;
    }
}
