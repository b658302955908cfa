using System.Text;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Tests.Formats.Files;
using WeightSwarm.Tests.Import.Add;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Adopt;

public sealed class PrivateWorkTests : IDisposable
{
    private const string Library = "registry.ollama.ai/library/m/latest";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(Library, "", "", "")]
    [InlineData("hf.co/org/m/Q4_K_M", "", "", "")]
    [InlineData(Library, ",\"from\":\"tiny:1b\"", "", "ollama create")]
    [InlineData(Library, "", "\n", "ollama create")]
    [InlineData("registry.corp.example/lab/m/latest", "", "", "registry.corp.example")]
    public void OllamaModel_CreatedHereOrFromAnotherRegistry_IsFlagged(
        string name, string from, string ending, string reason)
    {
        var weights = GgufWriter.Small(3, false);
        ToolStores.Write(ToolStores.OllamaBlob(_folder.Root, weights), weights);
        _folder.Write($"manifests/{name}", Encoding.UTF8.GetBytes(
            """{"schemaVersion":2,"mediaType":"x","layers":[{"mediaType":"application/vnd.ollama.image.model","""
                + $"\"digest\":\"sha256:{ToolStores.Hash(weights)}\",\"size\":{weights.Length}{from}}}]}}{ending}"));
        AssertReason(reason);
    }

    [Theory]
    [InlineData("README.md", "", "")]
    [InlineData("trainer_state.json", "{}", "trained here")]
    [InlineData(".cache/huggingface/download/other.metadata", "", "differs from what was downloaded")]
    [InlineData(".git/config", "[remote \"origin\"]\nurl = git@git.corp.example:lab/m", "may be private")]
    [InlineData(".git/config", "[remote \"origin\"]\nurl = https://u:p@huggingface.co/org/m", "")]
    public void Folder_TrainedChangedOrPrivatelyCloned_IsFlagged(string path, string content, string reason)
    {
        _folder.Write("m/model.safetensors", WeightBytes.SmallSafetensors());
        _folder.Write("m/config.json", "{}"u8.ToArray());
        _folder.Write($"m/{path}", Encoding.UTF8.GetBytes(content));
        AssertReason(reason);
    }

    [Fact]
    public void Snapshot_ThatAProgramSavedInto_IsFlagged()
    {
        var snapshot = ToolStores.Hub(
            _folder.Root, "org/m", new string('a', 40), [("model.safetensors", WeightBytes.SmallSafetensors())]);
        AssertReason("");
        File.WriteAllText(Path.Combine(snapshot, "prompt.txt"), "private");
        AssertReason("added or changed");
    }

    private void AssertReason(string expected)
    {
        var reason = Assert.Single(LocalModelSearch.Run([new ToolCacheFolder("folder", _folder.Root)]).Models)
            .PrivateReason;
        Assert.Equal(expected.Length > 0, reason.Length > 0);
        Assert.Contains(expected, reason, StringComparison.Ordinal);
    }
}
