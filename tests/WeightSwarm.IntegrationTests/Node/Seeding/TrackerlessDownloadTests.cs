using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Seeding;

/// <summary>
/// Fresh stock clients download a model with only its .torrent and no tracker. Each runs on its own machine, as does a
/// DHT large enough for Transmission to use.
/// </summary>
public sealed class TrackerlessDownloadTests
{
    private const string Model = "org/model";
    private const int Libtorrent = 2, Aria2 = 3, Transmission = 4, DhtMachine = 5;

    [NamespaceFact]
    public async Task StockClients_WithOnlyTheTorrent_DownloadTheModel()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 6);
        await internet.AssertClosedAsync();
        await using var dht = await StockDht.StartAsync(internet, DhtMachine);
        await using var adder = await StartDaemonAsync(work, internet, dht, 0);
        await using var holder = await StartDaemonAsync(work, internet, dht, 1);
        var model = ModelFolder.Create(work.At("model"), seed: 1, shards: 3, 3 * ModelFolder.MiB);
        await ReplicateAndAnnounceAsync(adder, holder, model);
        var (hybrid, version1) = (work.At("model.torrent"), work.At("model-v1.torrent"));
        await adder.AskAsync("show", Model, "--torrent", hybrid);
        await adder.AskAsync("show", Model, "--v1", "--torrent", version1);
        // Transmission searches the DHT once, and then not for 25 minutes.
        var magnet = (await adder.AskAsync("show", Model, "--v1", "--magnet")).GetProperty("magnet").GetString()!;
        var infoHash = magnet.Split("btih:")[1][..40];
        foreach (var machine in new[] { 0, 1 })
            await dht.WaitForAnnounceAsync(infoHash, machine);

        await using var libtorrent = Start(
            internet, Libtorrent, "/usr/bin/python3", StockClient.GetScriptPath(), "alone", hybrid,
            work.At("libtorrent"));
        await using var aria2 = Start(
            internet, Aria2, "aria2c", "--no-conf", "--seed-time=0", "--enable-dht6=false", "--bt-enable-lpd=false",
            $"--dht-file-path={work.At("dht.dat")}", "--file-allocation=none", $"--dir={work.At("aria2")}", version1);
        await using var transmission = Start(
            internet, Transmission, "transmission-cli", "-M", "-g", CreateTransmissionHome(work, dht), "-w",
            Directory.CreateDirectory(work.At("transmission")).FullName, version1);

        await WaitForDownloadAsync(model, work.At("libtorrent"), libtorrent);
        await WaitForDownloadAsync(model, work.At("aria2"), aria2);
        await WaitForDownloadAsync(model, work.At("transmission"), transmission);
    }

    private static Task<DaemonProcess> StartDaemonAsync(
        WorkFolder work, PrivateInternet internet, StockDht dht, int machine) =>
        DaemonProcess.StartAsync(
            work.At($"n{machine}"), internet.Daemon(machine) with { DhtNodes = [dht.Bootstrap] });

    private static async Task ReplicateAndAnnounceAsync(DaemonProcess adder, DaemonProcess holder, string model)
    {
        await adder.AskAsync("network", "create", "test", "--copies", "2", "--pace", "drill", "--domains", "node");
        var invite = (await adder.AskAsync("invite")).GetProperty("invite").GetString()!;
        await holder.AskAsync("network", "join", invite);
        await holder.AskAsync("donate", "100MB");
        await adder.AskAsync("add", model, "--name", Model, "--licence", "MIT");
        foreach (var node in new[] { adder, holder })
            await Eventually.True(
                async () => (await node.AskAsync("status")) is var status
                    && status.GetProperty("slices_held").GetInt32() > 0
                    && status.GetProperty("reach").GetProperty("torrents_announced").GetInt32() > 0,
                TimeSpan.FromSeconds(60), () => $"not held, or not announced\n{node.LogTail}");
    }

    private static ExternalProgram Start(
        PrivateInternet internet, int machine, string program, params string[] arguments)
    {
        var through = internet.GetWrapper(machine);
        return ExternalProgram.Start(through[0], [.. through[1..], program, .. arguments]);
    }

    private static string CreateTransmissionHome(WorkFolder work, StockDht dht)
    {
        var home = Directory.CreateDirectory(work.At("transmission-home")).FullName;
        File.WriteAllText(Path.Combine(home, "settings.json"),
            """{"dht-enabled": true, "lpd-enabled": false, "port-forwarding-enabled": false, "utp-enabled": false}""");
        dht.SaveForTransmission(home);
        return home;
    }

    private static Task WaitForDownloadAsync(string model, string target, ExternalProgram client) => Eventually.True(
        () => FindMissingFile(model, target).Length == 0, TimeSpan.FromSeconds(120),
        () => $"{FindMissingFile(model, target)} is missing from {target}. "
            + $"Output: {string.Join('\n', client.Output.Split('\n').Distinct())}");

    /// <summary>
    /// Returns a file that is missing or differs, or "" if there is none. Clients may skip empty files.
    /// </summary>
    private static string FindMissingFile(string model, string target) => Directory
        .EnumerateFiles(model, "*", SearchOption.AllDirectories)
        .Where(file => new FileInfo(file).Length > 0)
        .FirstOrDefault(
            file => !IsIdentical(file, Path.Combine(target, "org--model", Path.GetRelativePath(model, file))))
        ?? "";

    private static bool IsIdentical(string file, string copy) =>
        File.Exists(copy) && ModelFolder.ComputeSha256(copy) == ModelFolder.ComputeSha256(file);
}
