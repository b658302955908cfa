using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>Tests which weights main keeps from an earlier commit. PATH=X is a file with other contents.</summary>
public sealed class CombinedFilesTests
{
    private const string Shard1 = "m-00001-of-00002.safetensors", Shard2 = "m-00002-of-00002.safetensors";

    [Theory]
    [InlineData("a.safetensors loras/b.ckpt c.pth", "c.pth=2", "a.safetensors loras/b.ckpt", "")]
    [InlineData("v1.ckpt unet/config.json", "v2.ckpt unet/config.json=2", "v1.ckpt", "")]
    [InlineData("config.json m-Q4_0.gguf", "config.json=2 m-Q8_0.gguf", "m-Q4_0.gguf", "")]
    [InlineData("old-Q4_0.gguf mmproj-F16.gguf", "m-q4_0.gguf mmproj-F32.gguf", "", "mmproj-F16.gguf old-Q4_0.gguf")]
    [InlineData("config.json old.safetensors", "config.json new.safetensors", "", "old.safetensors")]
    [InlineData("v1.Q4_0.gguf v2.Q4_0.gguf", "v2.Q4_0.gguf", "", "v1.Q4_0.gguf")]
    [InlineData("model.safetensors", "pytorch_model.bin", "", "")]
    [InlineData("unet/diffusion_pytorch_model.fp16.safetensors adapter_model.bin", "a.ckpt", "", "")]
    [InlineData($"{Shard1} {Shard2}", $"{Shard1}=2", "", "")]
    [InlineData("m-Q8_0-00001-of-00002.gguf m-Q8_0-00002-of-00002.gguf", "m-Q8_0-00001-of-00002.gguf=2", "", "")]
    [InlineData("a.onnx a.onnx_data", "a.onnx_data=2", "", "")]
    [InlineData("a.ckpt run.py tokenizer.json", "a.ckpt=2", "", "")]
    public void WholeCommit_KeepsOnlyStandaloneWeights(string earlier, string newest, string listed, string unlisted)
    {
        var name = Resolve("lab/m", ModelFileSetCompleteness.Commit, earlier, newest);

        Assert.Equal((listed, unlisted), (ListKept(name, isListed: true), ListKept(name, isListed: false)));
        Assert.Equal(listed.Length > 0, SubstituteCommitId.HasChecksum(name.Revision!.Commit));
        Assert.Equal(listed.Length > 0 ? 2 : 1, name.Covered.Length);
    }

    [Theory]
    [InlineData("config.json model.safetensors", "config.json onnx/model.onnx", "model.safetensors")]
    [InlineData("config.json model.safetensors", "config.json=2 onnx/model.onnx", "")]
    [InlineData("model.safetensors", "pytorch_model.bin", "")]
    [InlineData(Shard1, Shard2, "")]
    [InlineData($"{Shard1} {Shard2}", Shard2, Shard1)]
    public void Selection_KeepsDefaultWeights_OnlyIfOneCommitHasThemAll(string earlier, string newest, string listed) =>
        Assert.Equal(listed, ListKept(Resolve("lab/m", ModelFileSetCompleteness.Selection, earlier, newest), true));

    [Theory]
    [InlineData(ModelFileSetCompleteness.Selection, "config.json a.gguf", 1)]
    [InlineData(ModelFileSetCompleteness.Commit, "a.ckpt", 1)]
    [InlineData(ModelFileSetCompleteness.Commit, "config.json model.safetensors", 0)]
    public void UnknownFileList_IsCovered_IfItMayHaveMore(ModelFileSetCompleteness extent, string newest, int others) =>
        Assert.Equal(others, Resolve("lab/m", extent, null, newest).Others.Length);

    [Fact]
    public void SubstituteId_DependsOnContents_AndOutlivesLaterCommits()
    {
        static ResolvedName Find(string text, params string[] commits) =>
            Resolve(text, ModelFileSetCompleteness.Commit, commits);

        var id = Find("lab/m", "a.ckpt", "b.ckpt").Revision!.Commit;
        var pinned = Find($"lab/m@{id}", "a.ckpt", "b.ckpt", "c.ckpt");

        Assert.NotEqual(id, Find("lab/m", "a.ckpt=2", "b.ckpt").Revision!.Commit);
        Assert.Equal((id, GetCommit(1)), (pinned.Revision!.Commit, pinned.Commit!.Id));
        Assert.Equal("a.ckpt", ListKept(pinned, isListed: true));
        Assert.Empty(Find($"lab/m@{GetCommit(1)}", "a.ckpt", "b.ckpt").Others);
    }

    private static string GetCommit(int index) => new((char)('a' + index), 40);

    private static string ListKept(ResolvedName name, bool isListed) =>
        string.Join(' ', name.Revision!.Earlier.Where(one => one.IsListed == isListed).Select(one => one.File.Path));

    private static ResolvedName Resolve(string text, ModelFileSetCompleteness extent, params string?[] commits)
    {
        var entries = commits.Select((_, index) => NamedEntry.Create("lab/m", GetCommit(index), (byte)index) with
        {
            Completeness = extent,
            Aliases = ModelAliases.Create([new(GitRef.Main, IsTag: false, SeenMs: index)], []),
        }).ToList();
        return ModelReferenceResolver.Resolve(text, new(entries.ListCommits()) { FindManifest = Find });

        Manifest? Find(ModelCommit commit) => commits[entries.IndexOf(commit.Entry)] is not { } files ? null
            : Manifest.FromFiles(files.Split(' ').Select(file =>
                new ManifestFile(file.Split('=')[0], 1, Hash256.Compute(Encoding.ASCII.GetBytes(file)), default)));
    }
}
