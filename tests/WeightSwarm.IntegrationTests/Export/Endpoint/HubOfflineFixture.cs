using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>
/// One node has added a model from a hub that is now gone. A second node has a donation but holds none of the model,
/// because one copy is enough.
/// </summary>
public sealed class HubOfflineFixture : IAsyncLifetime
{
    public const string Model = "acme/Tiny-1", Weights = "model.safetensors", Gguf = "gguf/tiny-Q4_K_M.gguf",
        Empty = "notes/is empty.txt";

    private Swarm? _swarm;
    private HubRepository? _repository;

    internal Swarm Swarm => _swarm ?? throw new InvalidOperationException("the swarm was not started");

    internal HubRepository Repository => _repository ?? throw new InvalidOperationException("there is no model");

    /// <summary>The node that has the model.</summary>
    internal DaemonProcess Holder => Swarm[0];

    /// <summary>The node that tools load from.</summary>
    internal DaemonProcess Other => Swarm[1];

    public async ValueTask InitializeAsync()
    {
        _swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await _swarm.DonateAsync(0, "100MB");
        _repository = new HubRepository(Model, CreateFiles(_swarm.At("hub")));
        await using (var hub = await HubUnderTest.StartAsync(_repository))
            await _swarm[0].AskAsync("add", Model, "--hub", hub.Url, "--force");
        await _swarm.WaitForCopiesAsync(_swarm[1], Model, 1);
        await _swarm.DonateAsync(1, "100MB");
    }

    public async ValueTask DisposeAsync()
    {
        if (_swarm is not null) await _swarm.DisposeAsync();
    }

    private static string CreateFiles(string folder)
    {
        ModelFolder.Write(folder, Weights, 3 * ModelFolder.MiB + 17, seed: 1);
        ModelFolder.Write(folder, Gguf, 100_000, seed: 2);
        ModelFolder.Write(folder, Empty, 0, seed: 3);
        File.WriteAllText(Path.Combine(folder, "config.json"), "{\"architectures\":[\"TinyModel\"]}\n");
        File.WriteAllText(Path.Combine(folder, "README.md"), "---\nlicense: apache-2.0\n---\n# tiny\n");
        return folder;
    }
}
