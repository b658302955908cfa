using System.Net;
using System.Net.Security;
using System.Text.RegularExpressions;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.IntegrationTests.Security;

public sealed class PrivateNetworkAccessTests
{
    [Fact]
    public async Task NonMember_LearnsNothing_WhileMemberJoinsAndFetches()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(2);
        await swarm[0].AskAsync("network", "create", "closed", "--private", "--pace", "drill", "--domains", "node");
        var model = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await swarm.AddAsync(0, model, "org/m");
        await swarm.JoinAsync([swarm[1]]);

        var received = Task.WhenAll(swarm.Nodes.Select(ListenAsync));
        await swarm.WaitForCopiesAsync(swarm[1], "org/m", 1);
        await swarm[1].AssertRestoresAsync("org/m", model);

        Assert.All((await received).SelectMany(frames => frames), frame => Assert.NotNull(frame.Close));
        Assert.Contains("This invite is a secret", await GetInvitePageAsync(swarm[0]), StringComparison.Ordinal);

        // Its models stay private after the node has moved to a public network.
        await swarm[0].AskAsync("export", "org/m", "--to", "hf-cache", swarm.At("cache"));
        await swarm[0].AskAsync("network", "leave", "--yes");
        await swarm[0].AskAsync("network", "create", "open", "--pace", "drill");
        var adopted = await swarm[0].AskAsync("adopt", "--yes", "--licence", "MIT", swarm.At("cache"));
        Assert.Empty(adopted.GetProperty("models").EnumerateArray());
        Assert.Equal(
            "comes from a private network", adopted.GetProperty("skipped")[0].GetProperty("reason").GetString());
        Assert.Contains("is not a secret", await GetInvitePageAsync(swarm[0]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task NetworkId_IsShown_OnlyByInvite()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(2);
        var (founder, member) = (swarm[0], swarm[1]);
        List<RunResult> runs = [await founder.RunAsync("setup", "--create", "closed", "--private", "--donate", "none")];
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 1000), "org/m");
        var invite = NetworkInvite.Parse(await swarm.InviteAsync(), out _)!;
        // Without an address, the member cannot learn that the network is private.
        var unreachable = $"{invite with { Addresses = [] }}";
        runs.Add(await member.RunAsync("network", "join", unreachable));
        runs.Add(await member.RunAsync("setup", "--yes", "--donate", "none", "--at", $"{invite.Addresses[0]}"));
        await swarm.WaitForPeersAsync(member, 1);
        File.SetUnixFileMode(Directory.GetFiles(founder.State, "founder-*.key")[0], (UnixFileMode)0b110_100_100);
        string[] commands =
        [
            "status", "network", "network curator list", "doctor", "show org/m", "history", "network create other",
            "network leave",
        ];
        foreach (var command in commands) runs.Add(await founder.RunAsync(command.Split(' ')));
        runs.Add(await CommandLineUnderTest.RunAsync(["--state", founder.State, "status", "--wide"]));
        await member.AskAsync("network", "create", "other", "--from-current", "--yes");
        runs.Add(await member.RunAsync("setup", "--yes", "--invite", $"{invite}"));

        Assert.DoesNotContain(runs, run => run.ExitCode == 2);
        List<string> texts = [founder.Log, member.Log, .. runs.Select(run => run.Output + run.Error)];
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var page in new[] { "", "network", "members", "history", "models/org%2Fm", "metrics" })
            texts.Add(await client.GetStringAsync($"http://127.0.0.1:{founder.HttpPort}/{page}"));
        foreach (var secret in new[] { $"{invite.Network}"[10..30], $"{invite.Network.Hash}"[16..40] })
            Assert.All(texts, text => Assert.DoesNotContain(secret, text, StringComparison.Ordinal));
    }

    [NamespaceFact]
    public async Task OtherLocalUser_GetsModels_OnlyInAPublicNetworkOrAfterSigningIn()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (node, own) = (swarm[0], $"http://127.0.0.1:{swarm[0].HttpPort}");
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 1000);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", folder));
        await swarm.DonateAsync(0, "50MB");
        await node.AskAsync("add", "org/m", "--hub", hub.Url);
        string[] routes = ["org/m/resolve/main/config.json", "api/models", "", "models/org%2Fm"];
        foreach (var route in routes) Assert.EndsWith(" 200", await GetAsNobodyAsync($"{own}/{route}"));

        await node.AskAsync("network", "create", "closed", "--from-current", "--private", "--yes");

        foreach (var route in routes.Concat(["v2/org/m/manifests/latest", "assets/m/resolve/main/config.json"]))
            Assert.Matches("`sudo gpasswd --add nobody root`.* 403$", await GetAsNobodyAsync($"{own}/{route}"));
        Assert.Contains("weightswarm open", await GetAsNobodyAsync(own, "-A", "Mozilla/5"), StringComparison.Ordinal);
        foreach (var route in new[] { "healthz", "metrics", "assets/page.css" })
            Assert.EndsWith(" 200", await GetAsNobodyAsync($"{own}/{route}"));
        var link = (await node.AskAsync("open")).GetProperty("address").GetString()!;
        var signedIn = await GetAsNobodyAsync(link, "--include");
        var cookie = Regex.Match(signedIn, "Set-Cookie: ([^;]+)").Groups[1].Value;
        Assert.EndsWith(" 200", await GetAsNobodyAsync($"{own}/models", "--cookie", cookie));
        await swarm.UntilAsync(
            () => Task.FromResult(!SecretFiles.IsOpen(DonationStructure.GetModelsFolder(swarm.GetDonation(0)))),
            "the donated folder to be closed");
    }

    /// <summary>Returns the response's body, a space and its status.</summary>
    private static async Task<string> GetAsNobodyAsync(params string[] arguments) =>
        (await RunResult.RunAsync("setpriv", [
            "--reuid=65534", "--regid=65534", "--clear-groups", "curl", "-qs", "--noproxy", "*", "-w", " %{http_code}",
            .. arguments,
        ])).Succeeded().Output;

    /// <summary>Connects without an invite, sends nothing, and returns the frames received.</summary>
    private static async Task<List<Frame>> ListenAsync(DaemonProcess node)
    {
        using var key = NodeKey.Generate();
        using var certificate = SelfSignedCertificate.Create(key, TimeProvider.System);
        using var channel = GrpcChannel.ForAddress($"https://127.0.0.1:{node.GossipPort}", new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            HttpHandler = new SocketsHttpHandler
            {
                UseProxy = false,
                SslOptions = new SslClientAuthenticationOptions
                {
                    LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate,
                    RemoteCertificateValidationCallback = (_, presented, _, _) => presented is not null,
                },
            },
        });
        using var call = new V1.Gossip.GossipClient(channel).Session();
        Assert.NotNull((await call.ResponseHeadersAsync).Get(OutboundGossipCall.ProofHeader));
        List<Frame> frames = [];
        try
        {
            await foreach (var frame in call.ResponseStream.ReadAllAsync()) frames.Add(frame);
        }
        catch (RpcException)
        {
            // The daemon resets the stream after closing it.
        }
        return frames;
    }

    /// <summary>Fetches the invite page as a script would: with a cookie jar, directly from its route.</summary>
    private static async Task<string> GetInvitePageAsync(DaemonProcess node)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, CookieContainer = new() });
        var own = $"http://127.0.0.1:{node.HttpPort}";
        await client.GetStringAsync((await node.AskAsync("open")).GetProperty("address").GetString());
        client.DefaultRequestHeaders.Add("Origin", own);
        using var page = await client.PostAsync($"{own}/do/invite", new FormUrlEncodedContent([]));
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        return await page.Content.ReadAsStringAsync();
    }
}
