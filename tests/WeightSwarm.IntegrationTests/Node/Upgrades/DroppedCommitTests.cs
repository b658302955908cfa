using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Opens the state of a node on which version 0.5 dropped a commit.</summary>
public sealed class DroppedCommitTests
{
    private const string Model = "lab/m";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    [NamespaceFact]
    public Task Commit_ComesBackFromTheFormerEntry_AndCanBeOffered() => AssertRecoveredAsync(hasFormerEntry: true);

    [NamespaceFact]
    public Task Commit_ComesBackFromItsFiles_AndCanBeOffered() => AssertRecoveredAsync(hasFormerEntry: false);

    private static async Task AssertRecoveredAsync(bool hasFormerEntry)
    {
        using var work = new WorkFolder();
        var state = ReleasedState.UnpackInto(work.Path, ReleasedState.Version05Dropped);
        var (first, dropped) = (FindCommit(0), FindCommit(1));
        var pinned = $"{Model}@{Path.GetFileName(dropped)[2..]}";
        foreach (var folder in Directory.GetDirectories(work.At("disk"), "recovery", SearchOption.AllDirectories))
            Directory.Delete(folder, recursive: true);
        if (!hasFormerEntry)
        {
            using var database = Database.Open(Path.Combine(state, "weightswarm.db"));
            database.Write("DELETE FROM former_record");
        }

        // The fixture names a mock hub's loopback port, which may now belong to another program.
        await using var owner = await DaemonProcess.StartAsync(
            state, new() { Wrapper = ["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "-"] });
        await using var friend = await DaemonProcess.StartAsync(
            work.At("friend"), new() { Wrapper = ["nsenter", $"--net=/proc/{owner.Pid}/ns/net"] });
        await friend.InviteAsync(owner);

        await owner.WaitForLogAsync($"Recovered {pinned}");
        await owner.SettleAsync();
        await owner.AssertRestoresAsync(pinned, dropped);
        await owner.AssertRestoresAsync(Model, first);
        await owner.AskAsync("network", "offer", Model);
        await Eventually.True(
            async () => (await friend.RunAsync("proposals", "accept", Model)).ExitCode == 0, _timeout,
            () => $"the proposal has not arrived\n{friend.LogTail}");
        await friend.AssertRestoresAsync(hasFormerEntry ? Model : pinned, dropped);

        string FindCommit(int number) => Directory.GetDirectories(work.Path, $"{number}-*").Single();
    }
}
