using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>A model that depends on another reports the dependency until the network has that model too.</summary>
public sealed class MissingModelDependenciesTests
{
    private const string Adapter = "org/Adapter-1", Base = "meta/Base-1";

    [Fact]
    public async Task Adapter_ReportsMissingBase_UntilItIsAdded()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var baseModel = CreateBase(swarm);
        await using var hub = await HubUnderTest.StartAsync(CreateAdapter(swarm, Base), baseModel);
        await swarm.DonateAsync(0, "100MB");

        var added = await swarm[0].AskAsync("add", Adapter, "--hub", hub.Url);
        Assert.Equal((Base, "base-model", "none"), GetDependency(added));
        var text = await CommandLineUnderTest.RunAsync(["--state", swarm[0].State, "health"]);
        Assert.Equal(0, text.ExitCode);
        Assert.Contains(
            $"'weightswarm --state {swarm[0].State} add {Base} --hub {hub.Url}'",
            text.Output, StringComparison.Ordinal);

        await swarm[0].AskAsync("add", Base, "--files", "config.json", "--hub", hub.Url);
        Assert.Equal((Base, "base-model", "partial"), GetDependency(await swarm[0].AskAsync("show", Adapter)));

        await swarm[0].AskAsync("add", Base, "--hub", hub.Url);
        await swarm.WaitForCopiesAsync(swarm[0], $"{Base}@{baseModel.Commit}", 1);
        Assert.Equal((Base, "base-model", "safe"), GetDependency(await Swarm.GetHealthAsync(swarm[0], Adapter)));
        Assert.Equal((Base, "base-model", "safe"), GetDependency(await swarm[0].AskAsync("show", Adapter)));
    }

    [Fact]
    public async Task Add_WithNeeded_AlsoAddsBaseModel()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await using var hub = await HubUnderTest.StartAsync(CreateAdapter(swarm, Base), CreateBase(swarm));
        await swarm.DonateAsync(0, "100MB");

        // A dry run reads the model's configuration but no large files.
        var preview = (await swarm[0].AskAsync("add", Adapter, "--dry-run", "--hub", hub.Url)).GetProperty("models")[0];
        Assert.Equal((Base, "base-model", "none"), GetDependency(preview));
        Assert.DoesNotContain(hub.Log, line => line.Contains("adapter_model", StringComparison.Ordinal));

        var both = await swarm.AddAsync(0, swarm.At("adapter"), Adapter, "--with-needed", "--hub", hub.Url);
        Assert.Equal(
            [Adapter, Base],
            both.GetProperty("models").EnumerateArray()
                .Select(added => added.GetProperty("model").GetProperty("name").GetString()));
        await swarm.WaitForCopiesAsync(swarm[0], Base, 1);
        Assert.Equal((Base, "base-model", "safe"), GetDependency(await Swarm.GetHealthAsync(swarm[0], Adapter)));
    }

    [Fact]
    public async Task Follow_AddsCodeAndRenamedBase_WithinItsLicences()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        ModelFolder.Write(swarm.At("code"), "modeling.py", 100, seed: 5);
        ModelFolder.Write(swarm.At("tower"), "model.bin", 20_000, seed: 6);
        Directory.CreateDirectory(swarm.At("adapter"));
        await File.WriteAllTextAsync(swarm.At("adapter", "config.json"), """
            {"auto_map": {"AutoModel": "org/code--modeling.Encoder"}, "vision_tower": "other/tower"}
            """);
        await using var hub = await HubUnderTest.StartAsync(
            CreateAdapter(swarm, "former/Base-1"), CreateBase(swarm), new HubRepository("org/code", swarm.At("code")),
            new HubRepository("other/tower", swarm.At("tower")) { Licence = "llama3.1" });
        hub.Renamed["former/Base-1"] = Base;
        await swarm.DonateAsync(0, "100MB");

        await swarm[0].AskAsync("follow", "org", "--hub", hub.Url);

        async Task<bool> HasAsync(string name) => (await swarm[0].RunAsync("show", name)).ExitCode == 0;
        await swarm.UntilAsync(
            async () => await HasAsync("org/code") && await HasAsync("former/Base-1"), "the dependencies");
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("follow")).GetRawText()
                .Contains($"needed by {Adapter}; the licence", StringComparison.Ordinal),
            "the reason for skipping the vision tower");
        Assert.False(await HasAsync("other/tower"));
    }

    [Fact]
    public async Task Preview_NamesOnlyBranchesWithOtherWeights()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var main = CreateBase(swarm);
        await using var hub = await HubUnderTest.StartAsync(main);
        hub.Branches["same"] = main with { Commit = new string('a', 40) };
        hub.Branches["4.0bpw"] = new(Base, ModelFolder.Create(swarm.At("small"), seed: 9, shards: 1, 100_000));
        await swarm.DonateAsync(0, "100MB");

        var preview = await swarm[0].AskAsync("add", Base, "--dry-run", "--hub", hub.Url);

        Assert.Contains("other weights are left out: 4.0bpw; add one", preview.GetRawText(), StringComparison.Ordinal);

        // An EXL2 repository has no weights on main.
        ModelFolder.Write(swarm.At("exl2"), "measurement.json", 100, seed: 5);
        hub.Add(new HubRepository("quants/exl2", swarm.At("exl2")));
        var rule = (await swarm[0].AskAsync("follow", "quants", "--dry-run", "--hub", hub.Url)).GetRawText();
        Assert.Contains("its weights are not on main; branches with other weights", rule, StringComparison.Ordinal);
        Assert.DoesNotContain("no weights yet", rule, StringComparison.Ordinal);
    }

    private static (string?, string?, string?) GetDependency(JsonElement reply)
    {
        var needed = reply.GetProperty("needed").EnumerateArray().Single();
        return (
            needed.GetProperty("name").GetString(), needed.GetProperty("parts").EnumerateArray().Single().GetString(),
            needed.GetProperty("state").GetString());
    }

    private static HubRepository CreateBase(Swarm swarm) =>
        new(Base, ModelFolder.Create(swarm.At("base"), seed: 3, shards: 1, ModelFolder.MiB));

    /// <summary>Creates an adapter in PEFT's format.</summary>
    private static HubRepository CreateAdapter(Swarm swarm, string model)
    {
        var folder = swarm.At("adapter");
        ModelFolder.Write(folder, "adapter_model.bin", 20_000, seed: 4);
        File.WriteAllText(Path.Combine(folder, "adapter_config.json"), $$"""
            {"base_model_name_or_path": "{{model}}", "peft_type": "LORA", "r": 16, "task_type": "CAUSAL_LM"}
            """);
        return new HubRepository(Adapter, folder);
    }
}
