using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>An owner makes a clone findable after its hub has deleted the model.</summary>
public sealed class PublicOriginTests
{
    private const int Holder = 1;

    [NamespaceFact]
    public async Task PrintedCommand_MakesALateCloneFindable_UnlessItIsGated()
    {
        await using var nodes = new LoneNodes();
        await nodes.StartAsync();
        var node = await nodes.AddNodeAsync(Holder);
        var gated = Clone("gated", seed: 1, "extra_gated_prompt: Agree");
        var origin = $"{LoneNodes.HubUrl}/lab/gated/resolve/{gated[^1]}/";
        Assert.Equal("gated", Read(await node.AskAsync([.. gated, "--origin", origin]), "state"));
        Assert.Equal("gated", (await node.RunAsync("add", "lab/gated", "--origin", origin)).ErrorCode);

        var added = await node.AskAsync(Clone("open", seed: 2, "tags: [open]"));
        Assert.Equal("not-known-public", Read(added, "state"));
        var command = Read(added, "command").Replace("https://huggingface.co", LoneNodes.HubUrl).Replace("'", "");
        await node.AskAsync([.. command.Split(' ').SkipWhile(word => word != "add")]);

        await nodes.WaitForAnnounceAsync(Holder, LoneNodes.GetKey("lab/open"));
        Assert.Equal("findable", Read(await node.AskAsync("show", "lab/open"), "state"));
        Assert.False(nodes.HasAnnounced(Holder, LoneNodes.GetKey("lab/gated")));

        // Returns the command that adds the clone.
        string[] Clone(string name, int seed, string cardLine)
        {
            var (files, clone) = (nodes.Work.At(name), nodes.Work.At($"{name}-clone"));
            ModelFolder.Write(files, "model.bin", ModelFolder.MiB, seed);
            File.WriteAllText(Path.Combine(files, "README.md"), $"---\nlicense: mit\n{cardLine}\n---\n");
            var commit = HubGit.Create(files, File.ReadAllBytes);
            HubGit.Run(["clone", "--quiet", HubGit.GetRepositoryPath(files), clone]);
            return ["add", clone, "--name", $"lab/{name}", "--revision", commit];
        }
    }

    private static string Read(JsonElement reply, string field) =>
        reply.GetProperty("findable").GetProperty(field).GetString()!;
}
