using WeightSwarm.Import.Adopt;
using WeightSwarm.Tests.Import.Add;

namespace WeightSwarm.Tests.Import.Adopt;

public sealed class ModelFolderSearchTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    // A path that starts with '+' was downloaded into org/m by the Hugging Face client.
    [Theory]
    [InlineData("+Q8/m.gguf", "org/m")]
    [InlineData("+layer/.zarray +layer/0.0", "org/m")]
    [InlineData("+vae/a.ckpt org/m/loras/mine.ckpt", "org/m/loras/mine.ckpt org/m/vae/a.ckpt")]
    [InlineData("org--m/onnx/model.onnx", "org--m")]
    [InlineData("7B/consolidated.00.pth 7B/consolidated.01.pth 7B/params.json", "7B")]
    [InlineData("step/__0_0.distcp step/__1_0.distcp step/.metadata", "step")]
    [InlineData("big/m.gguf.part1of2 big/m.gguf.part2of2", "big")]
    [InlineData("app/README.md app/.git/HEAD app/models/a.gguf", "app/models/a.gguf")]
    [InlineData(
        "a.gguf a.gguf.etag b.onnx more/c.gguf models--o--m/snapshots/s/d.gguf datasets--o--d/snapshots/s/e.pt",
        "a.gguf b.onnx models--o--m/snapshots/s more/c.gguf")]
    public void FindModels_FindsEachModelOnceAtItsRoot(string files, string roots)
    {
        foreach (var path in files.Split(' '))
        {
            _folder.Write(path.Replace("+", "org/m/", StringComparison.Ordinal), [1]);
            if (path[0] == '+')
                _folder.Write($"org/m/.cache/huggingface/download/{path[1..]}.metadata", [.. "commit\netag\n1\n"u8]);
        }

        var found = ModelFolderSearch.FindModels(new ToolCacheFolder("folder", _folder.Root), default);

        Assert.Equal(roots.Split(' '), found.Select(model => Path.GetRelativePath(_folder.Root, model.Path)).Order());
    }
}
