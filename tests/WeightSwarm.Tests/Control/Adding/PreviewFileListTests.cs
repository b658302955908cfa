using WeightSwarm.Control.Adding;

namespace WeightSwarm.Tests.Control.Adding;

public sealed class PreviewFileListTests
{
    [Fact]
    public void WeightsShareALine_AndEveryOtherFileHasItsOwn()
    {
        var shards = Enumerable.Range(1, 14).Select(n => ($"part{n}.safetensors", 1000L));

        var lines = PreviewFileList.Create([.. shards, ("train.bin", 900), ("keys.txt", 1), ("data/a.jsonl", 5000)]);

        Assert.Equal(
            ["14000 weights: *.safetensors (14 files)", "5000 data/a.jsonl", "1 keys.txt", "900 train.bin"],
            lines.Select(line => $"{line.Bytes} {line.Path}"));
    }

    [Fact]
    public void ThousandsOfSimilarFiles_HideNoOther()
    {
        var images = Enumerable.Range(1, 5000).Select(n => ($"images/{n}.jpg", 10L));

        var lines = PreviewFileList.Create([.. images, ("images/z.sh", 1), ("m.gguf", 100)]).ToList();

        Assert.Equal(["m.gguf", "images/*.jpg (5000 files)", "images/z.sh"], lines.Select(line => line.Path));
        Assert.Equal(5002, lines.Sum(line => line.OtherFiles + 1));
    }
}
