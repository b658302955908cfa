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
}
