using System.Text.Json;
using WeightSwarm.Benchmarks.Follow;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Restore;

/// <summary>
/// Compares the ways to write a model with <c>cp</c>: restores from the node's own disk, from a friend and from a disk
/// without its node, <c>export --copy</c> and <c>add</c>. The target is a file system of its own, of which only the
/// newest bytes stay in the page cache, as when the model is larger than the memory. Targets: 1.15 times the disk work
/// of <c>cp</c>, 50 flushes for 2,000 small files, and a local restore with no more CPU time than <c>export --copy</c>.
/// </summary>
internal sealed class RestoreBench(string target, long cacheBytes)
{
    private const string SudoUserId = "65534";

    /// <summary>One copy. The CPU time includes that of the command's daemon, and the disk is the target.</summary>
    private sealed record Copy(string Program, double Seconds, double CpuSeconds, DiskUse Disk);

    private sealed record Node(DaemonProcess Daemon, string State) : IAsyncDisposable
    {
        public static async Task<Node> StartAsync(string state) =>
            new((await DaemonProcess.StartAsync(state)).Daemon, state);

        public string[] Prefix(params string[] command) => [DaemonProcess.Executable, "--state", State, .. command];

        public string Ask(params string[] command) => Command.GetOutput("env", Prefix(command));

        public ValueTask DisposeAsync() => Daemon.DisposeAsync();
    }

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "shards", "slice", "cache", "rounds", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("mounting the target requires privileges");
        if (options.GetNumber("rounds", 1) < 1) throw new BenchUsageException("--rounds must be at least 1");
        if (options.GetNumber("shards", 1) < 1) throw new BenchUsageException("--shards must be at least 1");
        var bytes = options.GetBytes("bytes", 2L << 30);
        var copies = RunAsync(options, bytes).GetAwaiter().GetResult();
        Print(copies, bytes);
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "restore", copies);
        return 0;
    }

    private static async Task<List<Copy>> RunAsync(BenchOptions options, long bytes)
    {
        var folder = options.GetText("folder", Path.GetTempPath());
        using var scratch = new Scratch(folder);
        var donation = Path.Combine(scratch.Work, "donation");
        string[] donate = ["donate", $"{2 * bytes / 1_000_000 + 3_000}MB"];
        string[] create = ["network", "create", "bench", "--copies", "1", "--slice", options.GetText("slice", "1GiB")];
        await using var holder = await Node.StartAsync(Path.Combine(scratch.Work, "holder"));
        await using var friend = await Node.StartAsync(Path.Combine(scratch.Work, "friend"));
        holder.Ask(create);
        holder.Ask([.. donate, donation]);
        var model = MockLab.Write(scratch.Work, number: 0, options.GetNumber("shards", 4), bytes);
        await using var hub = await HubUnderTest.StartAsync(model);
        string[] add = ["add", model.Name, "--hub", hub.Url];
        holder.Ask(add);
        using (var invite = JsonDocument.Parse(holder.Ask("--json", "invite")))
            friend.Ask("network", "join", invite.RootElement.GetProperty("invite").GetString()!);
        while (Command.TryGetOutput("env", friend.Prefix("show", model.Name)) is null)
            await Pause.BetweenPollsAsync();
        var stored = Directory.GetFiles(donation, "*.safetensors", SearchOption.AllDirectories);

        var target = MountTarget(scratch.Work, 2 * bytes + (8L << 30));
        try
        {
            var bench = new RestoreBench(target, options.GetBytes("cache", 128 << 20));
            var into = Path.Combine(target, "out");
            string[] restore = ["restore", model.Name, into];
            // Under sudo, the command writes what its daemon streams, as it does for an ordinary user of the service.
            (string Name, Node Node, string[] Command)[] programs =
            [
                ("cp", holder, ["cp", .. stored, into]),
                ("restore", holder, holder.Prefix(restore)),
                ("sudo restore", holder, [$"SUDO_UID={SudoUserId}", .. holder.Prefix(restore)]),
                ("restore, friend", friend, friend.Prefix(restore)),
                ("sudo restore, friend", friend, [$"SUDO_UID={SudoUserId}", .. friend.Prefix(restore)]),
                ("restore --from DISK", holder, holder.Prefix([.. restore, "--from", donation])),
                ("export --copy", holder, holder.Prefix("export", model.Name, "--to", "hf-cache", into, "--copy")),
            ];
            List<Copy> copies = [];
            for (var round = 0; round < options.GetNumber("rounds", 5); round++)
            {
                foreach (var (name, node, command) in programs)
                {
                    Directory.CreateDirectory(into);
                    if (name.StartsWith("sudo", StringComparison.Ordinal)) Command.GetOutput("chown", SudoUserId, into);
                    foreach (var file in stored) DropCached(file, bytes);
                    copies.Add(await bench.MeasureAsync(name, node.Daemon, command));
                    Directory.Delete(into, recursive: true);
                }
                await using (var curator = await Node.StartAsync(Path.Combine(scratch.Work, $"curator{round}")))
                {
                    curator.Ask(create);
                    curator.Ask([.. donate, into]);
                    copies.Add(await bench.MeasureAsync("add", curator.Daemon, curator.Prefix(add)));
                }
                Directory.Delete(into, recursive: true);
            }
            return copies;
        }
        finally
        {
            Command.GetOutput("umount", target);
        }
    }

    private static string MountTarget(string work, long bytes)
    {
        var (image, folder) = (Path.Combine(work, "target.img"), Path.Combine(work, "target"));
        Command.GetOutput("truncate", $"--size={bytes}", image);
        Command.GetOutput("/usr/sbin/mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image);
        Command.GetOutput("mount", "-o", "loop", image, Directory.CreateDirectory(folder).FullName);
        return folder;
    }

    private async Task<Copy> MeasureAsync(string program, DaemonProcess daemon, string[] command)
    {
        Command.GetOutput("/bin/sync", "--file-system", target);
        var (disk, daemonCpu) = (DiskUse.Read(target), daemon.Process.GetCpuSeconds());
        // cp does not wait for the disk by itself.
        var running = Task.Run(() => Command.Measure(
            "sh", ["-c", "env \"$@\" && sync --file-system \"$0\"", target, .. command]));
        while (await Task.WhenAny(running, Pause.WhileMeasuringAsync(TimeSpan.FromMilliseconds(200))) != running)
            DropOldBytes();
        var (seconds, cpuSeconds) = await running;
        cpuSeconds += daemon.Process.GetCpuSeconds() - daemonCpu;
        return new Copy(program, seconds, cpuSeconds, DiskUse.Read(target).Since(disk));
    }

    private void DropOldBytes()
    {
        try
        {
            var everyFile = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 };
            var keptBytes = cacheBytes;
            var files = new DirectoryInfo(target).GetFiles("*", everyFile);
            foreach (var file in files.OrderByDescending(file => file.LastWriteTime))
            {
                if (file.Length > keptBytes) DropCached(file.FullName, file.Length - keptBytes);
                keptBytes = Math.Max(0, keptBytes - file.Length);
            }
        }
        catch (IOException)
        {
            // The command has renamed or locked a file.
        }
    }

    private static void DropCached(string path, long bytes)
    {
        using var file = LinuxFileSyscalls.Open(path, flags: 0, out _);
        if (file is not null) LinuxFileSyscalls.DropCached(file, 0, bytes);
    }

    private static void Print(List<Copy> copies, long bytes)
    {
        double Median(string program, Func<Copy, double> figure) =>
            Cost.Median(copies.Where(copy => copy.Program == program).Select(figure));
        static double GetDiskBytes(Copy copy) => copy.Disk.ReadBytes + copy.Disk.WrittenBytes;

        Console.WriteLine($"{bytes / 1e6:0} MB; medians");
        Console.WriteLine("program               seconds  CPU seconds  MB read back  MB written  work / cp  flushes");
        foreach (var program in copies.Select(copy => copy.Program).Distinct())
            Console.WriteLine(
                $"{program,-20}{Median(program, c => c.Seconds),9:0.0}{Median(program, c => c.CpuSeconds),13:0.00}" +
                $"{Median(program, c => c.Disk.ReadBytes) / 1e6,14:0}" +
                $"{Median(program, c => c.Disk.WrittenBytes) / 1e6,12:0}" +
                $"{Median(program, GetDiskBytes) / Median("cp", GetDiskBytes),11:0.00}" +
                $"{Median(program, c => c.Disk.Flushes),9:0}");
        Console.WriteLine("goals: work / cp 1.15 for large files; 50 flushes for 2,000 small files");
        foreach (var program in new[] { "restore", "sudo restore" })
            Console.WriteLine(
                $"{program}: CPU / export --copy " +
                $"{Median(program, c => c.CpuSeconds) / Median("export --copy", c => c.CpuSeconds):0.00}, goal 1.00");
    }
}
