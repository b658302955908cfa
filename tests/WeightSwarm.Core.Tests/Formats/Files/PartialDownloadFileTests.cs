using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

public class PartialDownloadFileTests
{
    [Theory]
    [InlineData("m.safetensors.aria2")]
    [InlineData("m.safetensors.part")]
    [InlineData("m.safetensors.crdownload")]
    [InlineData("m.safetensors.!qB")]
    [InlineData("m.safetensors.!ut")]
    [InlineData("m.safetensors.incomplete")]
    [InlineData("m.safetensors.downloading")]
    [InlineData("m.safetensors.tmp")]
    [InlineData("m.safetensors.download")]
    [InlineData("m.safetensors.xltd.cfg")]
    [InlineData("downloading_m.safetensors.part")]
    [InlineData(".m.safetensors.icloud")]
    [InlineData(".m.safetensors.a1B2c3")]
    [InlineData(".syncthing.m.safetensors.tmp")]
    [InlineData("._____temp/m.safetensors")]
    [InlineData("m.safetensors.download/m.safetensors")]
    public void FindErrors_LeftoverNextToFile_ReportsFileAsIncomplete(string name)
    {
        foreach (var folder in (string[])["", "unet/"])
        {
            var error = Assert.Single(
                PartialDownloadFile.FindErrors([$"{folder}m.safetensors", $"{folder}{name}", "a.json"]));
            Assert.Equal($"{folder}m.safetensors", error.File);
            Assert.Contains($"'{folder}{name}' still exists", error.ToString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void FindErrors_LeftoverNextToFolder_ReportsFolderAsIncomplete() =>
        Assert.Equal("unet", Assert.Single(PartialDownloadFile.FindErrors(["unet/m.safetensors", "unet.aria2"])).File);

    [Theory]
    [InlineData("m.gguf.part")]
    [InlineData("Unconfirmed 123456.crdownload")]
    [InlineData("sha256-00-partial")]
    [InlineData("sha256-00-partial-7")]
    [InlineData("m.safetensors.tmp")]
    public void FindErrors_LeftoverWithoutTarget_ReportsLeftover(string name) =>
        Assert.Equal(name, Assert.Single(PartialDownloadFile.FindErrors([name, "config.json"])).File);

    [Fact]
    public void FindErrors_IgnoresHuggingFaceCacheFiles() => Assert.Empty(PartialDownloadFile.FindErrors(
        ["m.safetensors", $".cache/huggingface/download/m.safetensors.{new string('a', 64)}.incomplete"]));

    [Theory]
    [InlineData("m.safetensors.{0}.incomplete", "m.safetensors")]
    [InlineData("unet/m.safetensors.{0}.incomplete", "unet/m.safetensors")]
    [InlineData("Xy3_hash=.{0}.incomplete", null)]
    [InlineData("m.safetensors.metadata", null)]
    public void GetTargetPath_IsDerivedFromLeftoverNameIfPossible(string name, string? expected) => Assert.Equal(
        expected, HubPartialDownload.GetTargetPath(
            ".cache/huggingface/download/" + string.Format(null, name, new string('a', 64))));

    [Fact]
    public void FindErrors_IgnoresSimilarNames() => Assert.Empty(PartialDownloadFile.FindErrors(
    [
        "m.gguf", "m.gguf.part1of2", "m.gguf.part2of2", "notes.tmp", "a.st", ".a.json.backup", ".gitattributes",
        "partial/m.bin", "temp/a.txt", "part", "model.part.bin",
    ]));
}
