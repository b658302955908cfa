using System.Text;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Tests.Import.Add;

/// <summary>Tests secrets and licence files in a folder with a repository's files.</summary>
public sealed class DownloadedFolderTests
{
    [Theory]
    [InlineData("config.json")]
    [InlineData("README.md")]
    [InlineData("training_args.json")]
    [InlineData("data/test.jsonl")]
    public void PublishedSecret_IsKeptWithAWarning(string path)
    {
        using var temp = new TempFolder();
        temp.Write("model.bin", [1]);
        temp.Write(path, Encoding.ASCII.GetBytes($"\"hf_{new string('k', 34)}\""));

        var scan = ModelFolderScanner.Run(temp.Root, new ModelFileFilter([], []) { IsPublished = true });

        Assert.Contains(scan.Files, file => file.Path == path);
        var warning = Assert.Single(
            ExcludedFileMessages.WarnOfKeptSecrets(scan).Concat(ExcludedFileMessages.Format(scan.SkippedPaths)));
        Assert.StartsWith("warning: kept", warning, StringComparison.Ordinal);
        Assert.Contains($"'{path}'", warning, StringComparison.Ordinal);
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
}
