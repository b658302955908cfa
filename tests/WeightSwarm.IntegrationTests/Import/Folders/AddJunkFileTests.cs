using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>How `add` treats files in a model's folder that are not part of the model.</summary>
public sealed class AddJunkFileTests
{
    [Fact]
    public async Task Add_SameModelWithDifferentJunkFiles_JoinsExistingEntry()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        var mine = ModelFolder.Create(swarm.At("mine"), seed: 1, shards: 1, 5000);
        ModelFolder.Write(mine, ".env", 100, seed: 2);
        ModelFolder.Write(mine, "deep/id_rsa", 100, seed: 3);
        var added = await swarm.AddAsync(0, mine, "org/model");
        var warning = Assert.Single(
            GetNotes(added), note => note.StartsWith("warning: left out", StringComparison.Ordinal));
        Assert.Contains("'.env', 'deep/id_rsa'", warning, StringComparison.Ordinal);
        var files = (await swarm[0].AskAsync("show", "org/model")).GetProperty("files").EnumerateArray();
        Assert.DoesNotContain(files, file => file.GetProperty("path").GetString() is ".env" or "deep/id_rsa");

        var theirs = ModelFolder.Create(swarm.At("theirs"), seed: 1, shards: 1, 5000);
        ModelFolder.Write(theirs, ".DS_Store", 100, seed: 4);
        Assert.True((await swarm.AddAsync(0, theirs, "org/model")).GetProperty("existing").GetBoolean());
        // A catalogued model needs no --name either.
        var nameless = ModelFolder.Create(swarm.At("nameless"), seed: 1, shards: 1, 5000);
        var joined = await swarm[0].AskAsync("add", nameless);
        Assert.Equal("org/model", joined.GetProperty("model").GetProperty("name").GetString());
        Assert.Equal(1, (await swarm[0].AskAsync("ls")).GetProperty("models").GetArrayLength());
    }

    private static IEnumerable<string> GetNotes(JsonElement added) =>
        added.GetProperty("notes").EnumerateArray().Select(note => note.GetString()!);
}
