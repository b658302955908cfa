using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>Every command counts a copy as "verified" while it has recent audits, and as "claimed" otherwise.</summary>
public sealed class AuditedCopyTests
{
    private const string Model = "org/model";
    private const int Shards = 2, ShardMiB = 2;

    /// <summary>All nodes agree on the counted copies; the verified count depends on what each node can know.</summary>
    [Fact]
    public async Task Copy_WithoutEligibleAuditor_IsVerifiedOnlyForItsHolder()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1, domains: "subnet");
        await AddAsync(swarm);
        await swarm.UntilAsync(
            async () => (await swarm[1].RunAsync("show", Model)).ExitCode == 0
                && await GetCopiesAsync(swarm[1]) is { Counted: 1 }, "the copy to be known", Model);

        Assert.Equal((1, 1, 0), await GetCopiesAsync(swarm[0]));
        Assert.Equal((1, 0, 1), await GetCopiesAsync(swarm[1]));
        Assert.Equal((true, "own"), await GetVerdictAsync(swarm[0], swarm[0], "own"));
        Assert.Equal((false, "no node at another location can audit this copy yet"),
            await GetVerdictAsync(swarm[1], swarm[0], "no node at another location can audit this copy yet"));
        Assert.Equal(await GetSliceCountAsync(swarm[0]), await GetVerifiedSlicesAsync(swarm[0], swarm[0]));
        Assert.Equal(0, await GetVerifiedSlicesAsync(swarm[1], swarm[0]));
    }

    /// <summary>A copy is audited, corrupted on disk, fails an audit, and is repaired and audited again.</summary>
    [Fact]
    [Trait("takes", "short")]
    public async Task CorruptCopy_FailsAnAudit_WhichMakesItsHolderRepairIt()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2, slice: "8MiB");
        await swarm.DonateAsync(1, "100MB");
        await AddAsync(swarm);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        // The first scrub may start at any moment and repair the damage before an audit finds it. After a verify, it
        // waits several minutes.
        await swarm[1].AskAsync("verify", Model);
        // The third node holds nothing, but knows of its own audits and those of the others.
        foreach (var node in swarm.Nodes) await WaitForCopiesAsync(swarm, node, 2, 2);
        Assert.Equal((true, "; audited recently"), await GetVerdictAsync(swarm[2], swarm[1], "; audited recently"));

        foreach (var file in Directory.EnumerateFiles(swarm.GetDonation(1), "*.bin", SearchOption.AllDirectories))
            Damage.Invert(file);
        await swarm.UntilAsync(
            () => Task.FromResult(
                swarm.Nodes.Any(node => node.Log.Contains("fails an audit", StringComparison.Ordinal))),
            "an audit to fail", Model);
        await swarm[1].WaitForLogAsync("is withdrawn: it failed another node's check");

        // Nobody runs `verify`.
        await swarm.UntilAsync(
            () => Task.FromResult(
                Directory.EnumerateFiles(swarm.GetDonation(1), "*.bin", SearchOption.AllDirectories).All(
                file => ReadShared(file).SequenceEqual(File.ReadAllBytes(swarm.At("model", Path.GetFileName(file)))))),
            "every file to be repaired", Model);
        await WaitForCopiesAsync(swarm, swarm[0], 2, 2);
    }

    private static byte[] ReadShared(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var bytes = new byte[RandomAccess.GetLength(file)];
        return bytes[..RandomAccess.Read(file, bytes, 0)];
    }

    private static async Task AddAsync(Swarm swarm)
    {
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, Shards, ShardMiB * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
    }

    private static Task WaitForCopiesAsync(Swarm swarm, DaemonProcess node, int counted, int verified) =>
        swarm.UntilAsync(
        async () => (await node.RunAsync("show", Model)).ExitCode == 0
            && await GetCopiesAsync(node) == (counted, verified, counted - verified),
        $"{counted} counted copies at {node.Id}, {verified} of them verified", Model);

    private static async Task<(int Counted, int Verified, int Claimed)> GetCopiesAsync(DaemonProcess node)
    {
        var copies = (await Swarm.GetHealthAsync(node, Model)).GetProperty("copies");
        return (copies.GetProperty("counted").GetInt32(), copies.GetProperty("verified").GetInt32(),
            copies.GetProperty("claimed").GetInt32());
    }

    /// <summary>
    /// Returns a node's verdict on a holder's copy of the first slice. The text is the expected fragment if the reason
    /// contains it, and otherwise the full reason.
    /// </summary>
    private static async Task<(bool Verified, string Reason)> GetVerdictAsync(
        DaemonProcess node, DaemonProcess holder, string fragment)
    {
        var copy = (await node.AskAsync("why", Model)).GetProperty("slices")[0].GetProperty("copies").EnumerateArray()
            .Single(c => c.GetProperty("node_id").GetString() == holder.Id);
        var reason = copy.GetProperty("reason").GetString()!;
        return (copy.GetProperty("verified").GetBoolean(),
            reason.Contains(fragment, StringComparison.Ordinal) ? fragment : reason);
    }

    private static async Task<int> GetSliceCountAsync(DaemonProcess node) =>
        (await ShowAsync(node)).GetProperty("model").GetProperty("slices").GetInt32();

    private static async Task<int> GetVerifiedSlicesAsync(DaemonProcess node, DaemonProcess holder) =>
        (await ShowAsync(node)).GetProperty("holders").EnumerateArray()
            .Single(h => h.GetProperty("node_id").GetString() == holder.Id).GetProperty("slices_verified").GetInt32();

    private static Task<JsonElement> ShowAsync(DaemonProcess node) => node.AskAsync("show", Model);
}
