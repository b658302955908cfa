using System.Globalization;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>Small files share their flushes, which an ext4 volume's device counts.</summary>
public sealed class SmallFileFlushTests
{
    private const int Files = 500, MaxFlushes = 50;

    // Not among the quick tests, whose unwritten data would make the daemon flush each file.
    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task AddRestoreAndExport_NeedFewFlushes()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "1GiB", timings: "real");
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        for (var file = 0; file < Files; file++) ModelFolder.Write(folder, $"{file / 10}/{file}.bin", 2_000, file);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", folder));
        var (image, volume) = (swarm.At("image"), Directory.CreateDirectory(swarm.At("volume")).FullName);
        await RunAsync("/usr/sbin/mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image, "8G");
        // The journal's timed commits would make the count depend on the machine's speed.
        await RunAsync("mount", "-o", "loop,commit=3600", image, volume);
        try
        {
            var device = await RunAsync("findmnt", "--noheadings", "--output", "MAJ:MIN", volume);
            await swarm[0].AskAsync("donate", "2GB", $"{volume}/donation");
            string[][] commands =
            [
                ["add", "org/m", "--hub", hub.Url],
                ["restore", "org/m", $"{volume}/restored"],
                ["export", "org/m", "--to", "hf-cache", $"{volume}/cache", "--copy"],
            ];
            foreach (var command in commands)
            {
                var before = CountFlushes(device);
                await swarm[0].AskAsync(command);
                var flushes = CountFlushes(device) - before;
                Assert.True(flushes is > 0 and <= MaxFlushes, $"{command[0]} took {flushes} flushes");
            }
            ModelFolder.AssertSame(folder, $"{volume}/restored");
        }
        finally
        {
            await swarm[0].KillAsync();
            await RunAsync("umount", "--lazy", volume);
        }
    }

    private static long CountFlushes(string device)
    {
        const int FlushesField = 15;
        var line = File.ReadAllText($"/sys/dev/block/{device}/stat");
        var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return long.Parse(fields[FlushesField], CultureInfo.InvariantCulture);
    }

    private static async Task<string> RunAsync(string program, params string[] arguments) =>
        (await RunResult.RunAsync(program, arguments)).Succeeded().Output.Trim();
}
