using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.Export.Restore;

/// <summary>A restore reads what its node holds from disk, and downloads only the rest.</summary>
public sealed class LocalRestoreTests
{
    private const string Model = "org/model", FirstShard = "model-00001-of-00003.bin";
    private const int ShardBytes = 2 * ModelFolder.MiB;

    [Fact]
    public async Task Restore_ReadsLocalPiecesFromDisk_AndDownloadsOnlyCorruptOrMissingOnes()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 3, shards: 3, ShardBytes);
        await swarm.AddAsync(0, folder, Model);
        await swarm.DonateAsync(1, "100MB");
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        await swarm.FetchFragmentAsync(2, "4MB", Model, slices: 2);

        Assert.Equal(0ul, (await RestoreAsync(swarm, 0, "in-place")).BytesFetched);
        Assert.Equal(0ul, (await RestoreAsync(swarm, 1, "donated")).BytesFetched);

        var partial = await RestoreAsync(swarm, 2, "partial");
        Assert.InRange(partial.BytesFetched, 1ul, partial.Bytes - 1);

        Damage.Flip(Directory.GetFiles(swarm.GetDonation(1), FirstShard, SearchOption.AllDirectories).Single(), 0);
        Assert.InRange((await RestoreAsync(swarm, 1, "damaged")).BytesFetched, 0ul, (ulong)ShardBytes);
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("history", "--kind", "repaired")).GetProperty("events")
                .GetArrayLength() > 0,
            "the repair of the damaged copy", Model);
    }

    [Fact]
    public async Task Restore_OfOwnCopy_IgnoresTheRateLimits_AndIsNotTraffic()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 4, shards: 3, ShardBytes), Model);
        await swarm[0].AskAsync("limits", "set", "--up", "20kB", "--down", "20kB");

        Assert.Equal(0ul, (await RestoreAsync(swarm, 0, "restored")).BytesFetched);

        var limits = (await swarm[0].AskAsync("status")).GetProperty("limits");
        Assert.Equal(0, limits.GetProperty("monthly").GetProperty("bytes").GetInt64());
    }

    private static async Task<RestoreResult> RestoreAsync(Swarm swarm, int node, string name)
    {
        using var call = await RestoreCall.StartAsync(swarm[node], Model, swarm.At(name));
        await swarm.UntilAsync(() => Task.FromResult(call.Completion.IsCompleted), $"the restore '{name}'", Model);
        var result = await call.Completion;
        ModelFolder.AssertSame(swarm.At("model"), swarm.At(name));
        return result;
    }
}
