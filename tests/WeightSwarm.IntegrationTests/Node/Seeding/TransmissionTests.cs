using System.Globalization;
using System.Net;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Seeding;

/// <summary>
/// Transmission ignores loopback peers from a tracker, so it and the daemon run on two linked machines.
/// </summary>
public sealed class TransmissionTests
{
    private const string Model = "org/model";

    [NamespaceFact]
    public async Task Transmission_FetchesFromADaemon()
    {
        using var work = new WorkFolder();
        await using var machines = await TwoMachines.CreateAsync();
        await using var daemon = await DaemonProcess.StartAsync(
            work.At("n0"), new DaemonStart
            {
                Listen = TwoMachines.First,
                DhtNodes = [$"{TwoMachines.Second}:9"],
                Wrapper = machines.FirstWrapper,
            });
        var model = ModelFolder.Create(work.At("model"), seed: 1, shards: 3, 3 * ModelFolder.MiB);
        await daemon.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill", "--domains", "node");
        await daemon.AskAsync("add", model, "--name", Model, "--licence", "MIT");
        var torrent = work.At("model.torrent");
        await daemon.AskAsync("show", Model, "--v1", "--torrent", torrent);

        await using var tracker = new Tracker(
            IPAddress.Parse(TwoMachines.Host),
            new IPEndPoint(IPAddress.Parse(TwoMachines.First), daemon.TorrentPort));
        await File.WriteAllBytesAsync(torrent, tracker.AddTo(await File.ReadAllBytesAsync(torrent)));
        var target = Directory.CreateDirectory(work.At("theirs")).FullName;
        await using var transmission = ExternalProgram.Start(machines.SecondWrapper[0],
        [
            .. machines.SecondWrapper[1..], "transmission-cli", "-g", WriteSettings(work), "-w", target, "-M", torrent,
        ]);
        await Eventually.True(
            () => FindMissingFile(model, target).Length == 0, TimeSpan.FromSeconds(60),
            () => $"{FindMissingFile(model, target)} is missing. Output: {transmission.Output}. {daemon.LogTail}");
    }

    private static string WriteSettings(WorkFolder work)
    {
        var home = Directory.CreateDirectory(work.At("transmission")).FullName;
        File.WriteAllText(Path.Combine(home, "settings.json"), string.Create(CultureInfo.InvariantCulture, $$"""
            {"dht-enabled": false, "lpd-enabled": false, "pex-enabled": false, "utp-enabled": false,
             "port-forwarding-enabled": false, "bind-address-ipv4": "{{TwoMachines.Second}}",
             "bind-address-ipv6": "::1"}
            """));
        return home;
    }

    /// <summary>
    /// Returns a file that is missing or differs, or "" if there is none. Transmission skips empty files.
    /// </summary>
    private static string FindMissingFile(string model, string target) => Directory
        .EnumerateFiles(model, "*", SearchOption.AllDirectories)
        .Where(file => new FileInfo(file).Length > 0)
        .FirstOrDefault(file => !IsCopied(file, Path.GetRelativePath(model, file), target)) ?? "";

    private static bool IsCopied(string file, string path, string target) => Directory.EnumerateDirectories(target)
        .Select(folder => Path.Combine(folder, path))
        .Any(copy => File.Exists(copy) && ModelFolder.ComputeSha256(copy) == ModelFolder.ComputeSha256(file));
}
