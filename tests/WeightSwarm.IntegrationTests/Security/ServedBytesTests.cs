using System.Net;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary>The endpoint and <c>export</c> serve only verified bytes, and an export cannot harm the node.</summary>
public sealed class ServedBytesTests
{
    private const string Model = "org/m", Weights = "w.bin";

    private static readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false });

    // Root would ignore the write protection.
    private static readonly DaemonStart _unprivileged = new()
    {
        Wrapper = Privileges.BypassesFileModes ? ["setpriv", "--bounding-set=-dac_override"] : [],
    };

    [Fact]
    public async Task FlippedBit_IsRepairedWhileTheClientWaits_AlsoInAReadOnlyExport()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, start: _unprivileged);
        var original = File.ReadAllBytes(ModelFolder.Write(swarm.At("model"), Weights, 4 * ModelFolder.MiB, seed: 1));
        await swarm.AddAsync(0, swarm.At("model"), Model);
        await swarm.DonateAsync(1, "50MB");
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        await swarm[1].AskAsync("export", Model, "--to", "lmstudio", swarm.At("store"));
        var held = Assert.Single(Directory.GetFiles(swarm.GetDonation(1), Weights, SearchOption.AllDirectories));
        var mode = File.GetUnixFileMode(held);

        File.SetUnixFileMode(held, mode | UnixFileMode.UserWrite);
        Damage.Flip(held, 2 * ModelFolder.MiB + 5);
        File.SetUnixFileMode(held, mode);

        Assert.Equal(original, await _client.GetByteArrayAsync(GetUrl(swarm[1])));
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == 4 && File.GetUnixFileMode(held) == mode,
            "the repair to end", Model);
        Assert.Equal(original, File.ReadAllBytes(swarm.At("store", Model, Weights)));
        Assert.Equal(FileMetadata.Read(held)!.Links > 1, !mode.HasFlag(UnixFileMode.UserWrite));

        await swarm[1].AskAsync("unshare", Model, "--now", "--yes");
        await swarm.UntilAsync(() => Task.FromResult(!File.Exists(held)), "the file to be released", Model);
        Assert.Equal(original, File.ReadAllBytes(swarm.At("store", Model, Weights)));
    }

    [Fact]
    public async Task FlippedBit_IsRepairedWithoutTheScrub_WithDefaultTimers()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, slice: "1GiB", timings: "real");
        var original = File.ReadAllBytes(ModelFolder.Write(swarm.At("model"), Weights, 4 * ModelFolder.MiB, seed: 1));
        await swarm.AddAsync(0, swarm.At("model"), Model);
        await swarm.DonateAsync(1, "50MB");
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        Assert.Equal(original, await _client.GetByteArrayAsync(GetUrl(swarm[1])));
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 1, "the copy to count", Model);
        var held = Assert.Single(Directory.GetFiles(swarm.GetDonation(1), Weights, SearchOption.AllDirectories));

        Damage.Flip(held, 5);

        Assert.Equal(original, await _client.GetByteArrayAsync(GetUrl(swarm[1])));
    }

    [Fact]
    public async Task FlippedBit_InTheOnlyCopy_FailsDownloadAndExport_AndStopsCounting()
    {
        // With the default timers, no scrub finds the damage first.
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, slice: "1GiB", timings: "real");
        await swarm.DonateAsync(0, "50MB");
        foreach (var (name, seed) in new[] { ("m", 1), ("n", 2) })
        {
            ModelFolder.Write(swarm.At(name), Weights, 3 * ModelFolder.MiB, seed);
            await using var hub = await HubUnderTest.StartAsync(new HubRepository($"org/{name}", swarm.At(name)));
            await swarm[0].AskAsync("add", $"org/{name}", "--hub", hub.Url, "--licence", "MIT");
        }
        foreach (var file in Directory.GetFiles(swarm.GetDonation(0), Weights, SearchOption.AllDirectories))
            Damage.Flip(file, 2 * ModelFolder.MiB);

        await Assert.ThrowsAsync<HttpRequestException>(() => _client.GetByteArrayAsync(GetUrl(swarm[0])));
        (await swarm[0].RunAsync("export", "org/n", "--to", "lmstudio", swarm.At("store"))).Failed(6, "corrupt");

        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[0]));
        Assert.False(Directory.Exists(swarm.At("store")));
    }

    [Fact]
    public async Task Endpoint_FetchesNothing_ForOtherSitesOrAgainstTheOwnersRules()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        ModelFolder.Write(swarm.At("model"), Weights, 100_000, seed: 1);
        await swarm.AddAsync(0, swarm.At("model"), Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        await swarm.DonateAsync(1, "50MB");
        (string, string)[] headers =
        [
            ("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Site", "same-site"), ("Origin", "null"),
            ("Origin", "http://127.0.0.1:1"), ("Referer", "https://site.example/"), ("User-Agent", "Mozilla/5.0"),
        ];
        foreach (var header in headers) Assert.Equal(HttpStatusCode.Forbidden, await GetStatusAsync(swarm[1], header));

        await swarm[1].AskAsync("decline", "--name", Model);
        Assert.Equal(HttpStatusCode.Forbidden, await GetStatusAsync(swarm[1], ("Accept", "*/*")));
        Assert.Equal(0, await swarm[1].GetReceivedBytesAsync());

        await swarm[1].AskAsync("accept", "1");
        Assert.Equal(HttpStatusCode.OK, await GetStatusAsync(swarm[1], ("Sec-Fetch-Site", "none")));
    }

    private static string GetUrl(DaemonProcess node) =>
        $"http://127.0.0.1:{node.HttpPort}/{Model}/resolve/main/{Weights}";

    private static async Task<HttpStatusCode> GetStatusAsync(DaemonProcess node, (string Name, string Value) header)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, GetUrl(node));
        request.Headers.Add(header.Name, header.Value);
        using var response = await _client.SendAsync(request);
        return response.StatusCode;
    }
}
