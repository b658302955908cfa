using System.Text;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Tests.Import.Add;

/// <summary>Tests secrets, licences and odd files in a folder with a repository's files.</summary>
public sealed class DownloadedFolderTests
{
    [Theory]
    [InlineData("config.json", true)]
    [InlineData("modeling_m.py", true)]
    [InlineData("README.md", false)]
    [InlineData(".env", false)]
    [InlineData("data/test.jsonl", false)]
    public void PublishersSecret_IsLeftOutWithAWarning(string path, bool isLoaded)
    {
        using var temp = new TempFolder();
        temp.Write("model.bin", [1]);
        temp.Write(path, Encoding.ASCII.GetBytes($"\"hf_{new string('k', 34)}\""));

        var scan = ModelFolderScanner.Run(temp.Root, ModelFileFilter.Default.WithPublisherFiles([path]));

        Assert.Equal("model.bin", Assert.Single(scan.Files).Path);
        var warning = ExcludedFileMessages.FindSecretsWarning(ExcludedFileMessages.Format(scan.SkippedPaths))!;
        Assert.Contains($"'{path}'", warning, StringComparison.Ordinal);
        Assert.Equal(isLoaded, warning.Contains("may not load", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("LICENSE-CODE", "")]
    [InlineData("code_license.txt", "")]
    [InlineData("LICENSE-CODE LICENSE-MODEL", "MIT")]
    public void CodeLicence_IsNotAppliedToTheWeights(string names, string licence)
    {
        using var temp = new TempFolder();
        foreach (var name in names.Split(' ')) temp.Write($"coder/{name}", "MIT License"u8.ToArray());

        var scan = ModelFolderScanner.Run(temp.Path("coder"));

        Assert.Equal(licence, LicenceDetector.Detect(scan, CancellationToken.None).Id);
    }

    [Fact]
    public void PublishersNamesThatDifferOnlyInCase_CostOneFile()
    {
        using var temp = new TempFolder();
        string[] paths = ["mmproj-F16.gguf", "mmproj-f16.gguf"];
        foreach (var path in paths) temp.Write(path, [1]);

        var scan = ModelFolderScanner.Run(temp.Root, ModelFileFilter.Default.WithPublisherFiles(paths));

        Assert.Equal(paths[1], Assert.Single(scan.Files).Path);
        var warning = Assert.Single(ExcludedFileMessages.Format(scan.SkippedPaths));
        Assert.Contains(paths[0], warning, StringComparison.Ordinal);
        Assert.True(scan.HasAll(paths));
    }

    [Theory]
    [InlineData("model.safetensors", "pytorch_model.bin tf_model.h5 onnx/model.onnx training_args.bin a.png", "")]
    [InlineData("model.safetensors", "original/consolidated.00.pth original/tokenizer.model", "")]
    [InlineData("model.safetensors", "pytorch_model.bin", "tokenizer.model")]
    [InlineData("model-00001-of-00002.safetensors", "", "model-00002-of-00002.safetensors pytorch_model.bin")]
    [InlineData("unet/model.safetensors", "", "vae/model.safetensors")]
    [InlineData("m-Q4_0.gguf mmproj-f16.gguf", "m-Q8_0.gguf mmproj-f32.gguf", "")]
    [InlineData("m-Q4_0.gguf", "", "mmproj-f16.gguf")]
    [InlineData("m-Q4_0.gguf m-Q8_0-00001-of-00002.gguf", "", "m-Q8_0-00002-of-00002.gguf")]
    [InlineData("training_args.bin", "", "a.png model.safetensors")]
    public void PartlyPulledClone_LosesOnlyUnneededPointers(string pulled, string unneeded, string needed)
    {
        using var temp = new TempFolder();
        var pointer = "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 2000\n"u8.ToArray();
        foreach (var path in Split(pulled)) temp.Write(path, new byte[2000]);
        foreach (var path in Split($"{unneeded} {needed}")) temp.Write(path, pointer);

        var scan = Scan(force: false);

        Assert.Equal(Split(unneeded), scan.SkippedPaths.Select(item => item.Path));
        var notes = string.Concat(ExcludedFileMessages.Format(scan.SkippedPaths));
        Assert.All(Split(unneeded), path => Assert.Contains(path, notes, StringComparison.Ordinal));
        var errors = ModelInspector.Inspect(scan).Errors
            .Where(error => error.Message.Contains("git lfs", StringComparison.Ordinal));
        Assert.Equal(Split(needed), errors.Select(error => error.File));
        Assert.Empty(Scan(force: true).SkippedPaths);

        FolderScanResult Scan(bool force) => AddModelPlan.Create(
            new AddModelRequest(temp.Root, new AddOptions { Force = force }), CancellationToken.None).Scan;

        static IEnumerable<string> Split(string paths) =>
            paths.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal);
    }
}
