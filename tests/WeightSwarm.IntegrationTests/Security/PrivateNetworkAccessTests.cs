using System.Net;
using System.Net.Security;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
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
