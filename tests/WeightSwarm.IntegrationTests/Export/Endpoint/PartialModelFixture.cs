using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>
/// A node that preserves some files of two hub models, one of them without a commit proof, and a hub that also has a
/// third model. Tests set the node's fallback hub.
/// </summary>
public sealed class PartialModelFixture : IAsyncLifetime
{
    public const string Proven = "acme/proven", Unproven = "acme/unproven", Uncatalogued = "acme/other",
        Template = "chat_template.jinja";

    private readonly string _config = Path.GetTempFileName();

    internal Swarm Swarm { get; private set; } = null!;

    internal HubUnderTest Hub { get; private set; } = null!;

    internal HubRepository Repository { get; private set; } = null!;

    internal HttpClient Client { get; } = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    public async ValueTask InitializeAsync()
    {
        Swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: new DaemonStart { Config = _config });
        await Swarm.DonateAsync(0, "100MB");
        Client.BaseAddress = new Uri($"http://127.0.0.1:{Swarm[0].HttpPort}");
        var folder = Swarm.At("hub");
        ModelFolder.Write(folder, "model.safetensors", 50_000, seed: 1);
        ModelFolder.Write(folder, "onnx/model.onnx", 50_000, seed: 2);
        await File.WriteAllTextAsync(Path.Combine(folder, Template), "{{ messages }}");
        await File.WriteAllTextAsync(
            Path.Combine(folder, "README.md"), "---\nlicense: apache-2.0\npipeline_tag: translation\n---\n");
        Repository = new HubRepository(Proven, folder);
        Hub = await HubUnderTest.StartAsync(
            Repository, Repository with { Name = Unproven, ServesGit = false },
            Repository with { Name = Uncatalogued, IsGated = true });
        await Swarm[0].AskAsync(
            "add", Proven, "--hub", Hub.Url, "--force", "--files", "*.safetensors", "--files", "README.md");
        await Swarm[0].AskAsync("add", Unproven, "--hub", Hub.Url, "--force", "--files", "*.safetensors");
    }

    /// <summary>Sets the fallback hub, or none if the URL is empty, and makes the hub behave normally.</summary>
    internal async Task SetFallbackAsync(string url)
    {
        Hub.Misbehave = _ => Task.FromResult(false);
        await File.WriteAllTextAsync(_config, url.Length > 0 ? $"[hub]\nfallback = \"{url}\"\n" : "");
        await Swarm[0].AskAsync("config", "reload");
    }

    /// <summary>Sends "METHOD TARGET" with headers in the form "Name: value".</summary>
    internal async Task<EndpointReply> SendAsync(string line, params string[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), line.Split(' ')[1]);
        foreach (var header in headers)
            request.Headers.TryAddWithoutValidation(header.Split(": ")[0], header.Split(": ")[1]);
        using var response = await Client.SendAsync(request);
        return new EndpointReply(
            (int)response.StatusCode,
            response.Headers.NonValidated.ToDictionary(
                header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase),
            await response.Content.ReadAsStringAsync());
    }

    /// <summary>
    /// Repeats a request until the body has the text. On a busy machine the node may time out waiting for the hub, and
    /// then skips it until the settings are reloaded.
    /// </summary>
    internal async Task<EndpointReply> WaitForAsync(string line, string text, params string[] headers)
    {
        EndpointReply? reply = null;
        await Swarm.UntilAsync(
            async () =>
            {
                await Swarm[0].AskAsync("config", "reload");
                reply = await SendAsync(line, headers);
                return reply.Body.Contains(text, StringComparison.Ordinal);
            },
            $"'{text}' in the response to {line}");
        return reply!;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (Hub is not null) await Hub.DisposeAsync();
        if (Swarm is not null) await Swarm.DisposeAsync();
        File.Delete(_config);
    }
}

internal sealed record EndpointReply(int Status, Dictionary<string, string> Headers, string Body)
{
    /// <summary>A header's value; empty if it is absent.</summary>
    public string this[string name] => Headers.GetValueOrDefault(name, "");
}
