using System.Text;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Tests.Import.Add;

/// <summary>Tests secrets and licence files in a folder with a repository's files.</summary>
public sealed class DownloadedFolderTests
{
    [Theory]
    [InlineData("config.json", true)]
    [InlineData("text_encoder/tokenizer.json", true)]
    [InlineData("model.safetensors.index.json", true)]
    [InlineData("README.md", true)]
    [InlineData("training_args.json", false)]
    [InlineData("deploy/key.json", false)]
    public void PublishedSecret_IsKeptWithAWarning_OnlyInAFileThatTheModelNeeds(string path, bool isKept)
    {
        using var temp = new TempFolder();
        temp.Write("model.bin", [1]);
        temp.Write(path, Encoding.ASCII.GetBytes($"\"hf_{new string('k', 34)}\""));

        var scan = ModelFolderScanner.Run(temp.Root, new ModelFileFilter([], []) { IsPublished = true });

        Assert.Equal(isKept, scan.Files.Any(file => file.Path == path));
        var warning = Assert.Single(
            ExcludedFileMessages.WarnOfKeptSecrets(scan).Concat(ExcludedFileMessages.Format(scan.SkippedPaths)));
        Assert.StartsWith(isKept ? "warning: kept" : "warning: left out", warning, StringComparison.Ordinal);
        Assert.Contains($"'{path}'", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("LICENSE-CODE", null)]
    [InlineData("code_license.txt", null)]
    [InlineData("LICENSE-CODE LICENSE-MODEL", "MIT")]
    public void CodeLicence_IsNotAppliedToTheWeights(string names, string? licence)
    {
        using var temp = new TempFolder();
        foreach (var name in names.Split(' ')) temp.Write($"coder/{name}", "MIT License"u8.ToArray());

        var scan = ModelFolderScanner.Run(temp.Path("coder"));

        Assert.Equal(licence, LicenceDetector.Detect(scan, CancellationToken.None));
    }
}
