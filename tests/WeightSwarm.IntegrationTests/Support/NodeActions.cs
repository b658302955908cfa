using System.Text.Json;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Steps shared by the tests in this folder.</summary>
internal static class NodeActions
{
    public static Task StopAsync(this DaemonProcess node) => node.TerminateAsync(TimeSpan.FromSeconds(60));

    public static async Task<string> GetInviteAsync(this DaemonProcess host) =>
        (await host.AskAsync("invite")).GetProperty("invite").GetString()!;

    public static async Task InviteAsync(this DaemonProcess host, params DaemonProcess[] guests)
    {
        foreach (var guest in guests) await guest.AskAsync("network", "join", await host.GetInviteAsync());
    }

    /// <summary>One field of each model in <c>ls</c>, as sorted "NAME VALUE" lines.</summary>
    public static async Task<string[]> ListAsync(this DaemonProcess node, string field) =>
    [
        .. (await node.AskAsync("ls")).GetProperty("models").EnumerateArray()
            .Select(model => $"{model.GetProperty("name")} {model.GetProperty(field)}").Order(StringComparer.Ordinal),
    ];

    /// <summary>
    /// Has a node donate <paramref name="size"/>, which is too little for a model, and fetch at least
    /// <paramref name="slices"/> of it. The planner fetches such a fragment only for a pin, so the pin is made while
    /// the donation is larger.
    /// </summary>
    public static async Task FetchFragmentAsync(
        this Swarm swarm, int node, string size, string name, int slices, string? folder = null)
    {
        folder ??= swarm.GetDonation(node);
        await swarm[node].AskAsync("pause");
        await swarm[node].AskAsync("donate", "50MB", folder);
        await swarm.UntilAsync(async () => (await swarm[node].RunAsync("pin", name)).ExitCode == 0, "the pin", name);
        await swarm[node].AskAsync("donate", size, folder);
        await swarm[node].AskAsync("resume");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[node]) >= slices, "a fragment", name);
        await swarm[node].AskAsync("unpin", name);
    }

    /// <summary>Waits until a node lists a model with all of its slices held.</summary>
    public static Task WaitUntilHeldAsync(this Swarm swarm, DaemonProcess node, string name) => swarm.UntilAsync(
        async () => await node.RunAsync("ls") is { ExitCode: 0 } listed && listed.Json.GetProperty("models")
            .EnumerateArray().Any(model => model.GetProperty("name").GetString() == name && IsComplete(model)),
        $"{node.Id} to hold {name}", name);

    /// <summary>Waits until a node, which may not have the charter yet, counts the given number of copies.</summary>
    public static async Task WaitForCopyCountAsync(this Swarm swarm, DaemonProcess node, string name, int copies)
    {
        await swarm.UntilAsync(
            async () => await node.RunAsync("health", name) is { ExitCode: 0 or 10 } health
                && health.Json.GetProperty("models").GetArrayLength() > 0,
            $"{node.Id} to know {name}");
        await swarm.WaitForCopiesAsync(node, name, copies);
    }

    /// <summary>Restores a model and compares it with the original, byte for byte.</summary>
    public static async Task AssertRestoresAsync(this DaemonProcess node, string name, string original)
    {
        using var target = new WorkFolder();
        await node.AskAsync("restore", name, target.At("model"));
        ModelFolder.AssertSame(original, target.At("model"));
    }

    public static bool IsComplete(JsonElement model) =>
        model.GetProperty("slices_held").GetInt32() == model.GetProperty("slices").GetInt32();

    /// <summary>Returns the problem of this name as <c>doctor</c> reports it; null if it does not.</summary>
    public static async Task<JsonElement?> FindProblemAsync(this DaemonProcess node, string name) =>
        (await node.RunAsync("doctor")).Json.GetProperty("troubles").EnumerateArray()
            .Where(problem => problem.GetProperty("name").GetString() == name).Cast<JsonElement?>().FirstOrDefault();

    public static async Task<JsonElement> WaitForProblemAsync(
        this Swarm swarm, DaemonProcess node, string name, string gravity)
    {
        JsonElement? found = null;
        await swarm.UntilAsync(
            async () => (found = await node.FindProblemAsync(name))?.GetProperty("gravity").GetString() == gravity,
            $"{name} as {gravity}");
        return found!.Value;
    }
}
