using System.Net;
using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Opens the state that version 0.8 wrote, with its arriving model, selections and adopted cache.</summary>
/// <remarks>Its signed entries name the hub's port, so the daemon and the hub need a network namespace.</remarks>
public sealed class Version08DataTests : IDisposable
{
    private const string Arriving = "lab/arriving", Quantised = "lab/quantised", Adopted = "lab/adopted";
    private const string ArrivingCommit = "5a7efe2b5f0a1954a0a287ffdb0e7ac088e92265", Machine = "home";
    private const int HubPort = 8080;

    private readonly WorkFolder _work = new();

    public void Dispose() => _work.Dispose();

    [NamespaceFact]
    public async Task State_IsWholeOnEachStart_AndItsArrivingModelFetchesOnlyTheMissingParts()
    {
        var state = ReleasedState.UnpackInto(_work.Path, ReleasedState.Version08);
        var cache = ModelFolder.Fingerprint(_work.At("cache"));
        await using var network = new NetworkNamespaces();
        await network.AddMachineAsync(Machine);
        using var listener = NamespaceSocket.Create(network.GetNamespace(Machine));
        listener.Bind(new IPEndPoint(IPAddress.Loopback, HubPort));
        // The hub lacks the other models, so they can be restored only from the node's disk.
        await using var hub = await HubUnderTest.StartAsync(
            listener,
            [new(Arriving, _work.At("arriving")) { Commit = ArrivingCommit, Licence = "mit", ServesGit = false }]);

        await using var node = await DaemonProcess.StartAsync(
            state, new() { Wrapper = network.GetWrapper(Machine), Options = ["--local-origins"] });
        await AssertWholeAsync(node);
        await node.StopAsync();
        await node.RestartAsync();
        await AssertWholeAsync(node);

        await node.AskAsync("donate", "20MB");
        await Eventually.True(
            async () => await FindAsync(node, Arriving) is var model
                && NodeActions.IsComplete(model) && !model.TryGetProperty("arriving", out _),
            TimeSpan.FromSeconds(90), () => $"the model has not arrived\n{node.LogTail}");
        Assert.Equal(
            ["model-3.safetensors", "model-4.safetensors"],
            hub.Log.Where(line => line.StartsWith("signed ", StringComparison.Ordinal))
                .Select(line => line.Split(' ')[1]).Distinct().Order(StringComparer.Ordinal));
        hub.Remove(Arriving);
        await node.AssertRestoresAsync(Arriving, _work.At("arriving"));
        Assert.Equal(cache, ModelFolder.Fingerprint(_work.At("cache")));
    }

    private async Task AssertWholeAsync(DaemonProcess node)
    {
        string[] held = [$"{Adopted} 2", $"{Arriving} 3", $"{Quantised} 2", $"{Quantised} 2"];
        await Eventually.True(
            async () => (await node.ListAsync("slices_held")).SequenceEqual(held), TimeSpan.FromSeconds(90),
            () => $"not every part is held\n{node.LogTail}");
        await node.SettleAsync();

        Assert.Equal([0, 1, 2], await HeldSlices.GetAsync(node, Arriving, node));
        Assert.Equal("arriving", (await Swarm.GetHealthAsync(node, Arriving)).GetProperty("risk").GetString());

        Assert.Equal(
            ["Q4_K_M", "Q8_0"],
            (await ListAsync(node, Quantised)).Select(model => model.GetProperty("selection").GetString())
                .Order(StringComparer.Ordinal));
        await AssertRestoresSelectionAsync(node, "Q4_K_M");
        await AssertRestoresSelectionAsync(node, "Q8_0");

        Assert.True((await FindAsync(node, Adopted)).GetProperty("in_place").GetBoolean());
        Assert.Equal([0, 1], await HeldSlices.GetAsync(node, Adopted, node));
        await node.AssertRestoresAsync(Adopted, _work.At("adopted"));
    }

    private async Task AssertRestoresSelectionAsync(DaemonProcess node, string selection)
    {
        using var target = new WorkFolder();
        await node.AskAsync("restore", $"{Quantised}:{selection}", target.At("model"));
        string[] files = ["README.md", $"model-{selection}.gguf"];
        Assert.Equal(
            ModelFolder.Fingerprint(_work.At("quantised")).Where(line => files.Contains(line.Split(' ')[0])),
            ModelFolder.Fingerprint(target.At("model")));
    }

    private static async Task<JsonElement> FindAsync(DaemonProcess node, string name) =>
        Assert.Single(await ListAsync(node, name));

    private static async Task<IEnumerable<JsonElement>> ListAsync(DaemonProcess node, string name) =>
        (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()
            .Where(model => model.GetProperty("name").GetString() == name);
}
