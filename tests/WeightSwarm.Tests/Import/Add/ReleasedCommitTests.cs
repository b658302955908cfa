using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Formats.Metadata;

namespace WeightSwarm.Tests.Import.Add;

/// <summary>Tests how the licence and the weights of a public commit are judged.</summary>
public sealed class ReleasedCommitTests
{
    private const string Apache = "Apache License\nVersion 2.0, January 2004";
    private const string Mit = "MIT License\n" + MitLicence.Terms;

    [Theory]
    [InlineData("", Apache, "Apache-2.0", false)]
    [InlineData("", "Acme Model Terms", "", false)]
    [InlineData("mit", Mit, "MIT", false)]
    [InlineData("mit", "Acme.\nCopyright (c) Acme\n" + Mit, "MIT", false)]
    [InlineData("mit", "Copyright the lab", "MIT", false)]
    [InlineData("apache-2.0", "Copyright the lab\nLicensed under the Apache License, Version 2.0", "Apache-2.0", false)]
    [InlineData("llama3.1", Apache, "LicenseRef-llama3.1", false)]
    [InlineData("mit", Apache, "MIT AND Apache-2.0", true)]
    [InlineData("mit", Mit + "\nunless your product has 100 million users", "MIT AND LicenseRef-other", true)]
    [InlineData("apache-2.0", Apache + "\nFor non-commercial use", "Apache-2.0 AND LicenseRef-other", true)]
    [InlineData("apache-2.0", "ACME RESEARCH LICENSE AGREEMENT", "Apache-2.0 AND LicenseRef-other", true)]
    public void LicenceFile_CompletesOrContradictsTheCard(string tag, string text, string id, bool isConflict)
    {
        var licence = ModelLicence.Decide(tag.Length > 0 ? [tag] : [], "", [text]);

        Assert.Equal((id, isConflict), (licence.Id, licence.Conflict.Length > 0));
    }

    [Theory]
    [InlineData("model.safetensors pytorch_model-00001-of-00002.bin", false)]
    [InlineData("m-00001-of-00001.safetensors m-00002-of-00003.safetensors", false)]
    [InlineData("pytorch_model-00001-of-00002.bin", true)]
    [InlineData("adapter_model.safetensors model-00001-of-00002.safetensors", true)]
    [InlineData("vae/model.safetensors unet/model-00001-of-00002.safetensors", true)]
    [InlineData("model.safetensors m-Q8_0-00001-of-00002.gguf", true)]
    public void Shard_IsALeftover_OnlyBesideCompleteWeights(string paths, bool isIncomplete)
    {
        var result = ModelInspectionResult.Combine(
            [.. paths.Split(' ').Select(path => ModelInspector.InspectRemote(path, 100))]);

        Assert.Equal(isIncomplete, !result.MissingShards.IsEmpty);
        Assert.Equal(!isIncomplete, result.Notes.Any(note => note.Contains("left over", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Q8_0", "M.Q8_0.gguf.part1of2 M.Q8_0.gguf.part2of2")]
    [InlineData("Q6_K", "M.Q6_K.gguf")]
    [InlineData("latest", "M.Q4_K_M.gguf-split-a M.Q4_K_M.gguf-split-b")]
    public void Quantisation_IsFoundInParts(string tag, string expected)
    {
        string[] paths =
        [
            "M.Q8_0.gguf.part2of2", "M.Q8_0.gguf.part1of2", "M.Q6_K.gguf", "M.Q6_K.gguf.part1of1",
            "M.Q4_K_M.gguf-split-a", "M.Q4_K_M.gguf-split-b",
        ];

        Assert.Equal(expected.Split(' '), GgufQuantisationSelector.Select(paths, tag));
        Assert.Equal(["Q4_K_M", "Q6_K", "Q8_0"], GgufQuantisationSelector.ListTags(paths).ToArray());
    }

    [Fact]
    public void CachedMain_WithoutWeights_NamesTheSnapshotThatHasThem()
    {
        using var temp = new TempFolder();
        var (earlier, main) = (new string('a', 40), new string('b', 40));
        var weights = temp.Write($"models--org--m/snapshots/{earlier}/model.safetensors", [1]);
        temp.Write($"models--org--m/snapshots/{main}/config.json", "{}"u8.ToArray());
        temp.Write("models--org--m/refs/main", System.Text.Encoding.ASCII.GetBytes(main));
        var plan = AddModelPlan.Create(new(temp.Path("models--org--m"), new AddOptions()), CancellationToken.None);

        var error = Assert.Throws<CommandException>(() => plan.CheckFinished(force: false));

        Assert.Contains($"`weightswarm add {Path.GetDirectoryName(weights)}`", error.Message, StringComparison.Ordinal);
        plan.CheckFinished(force: true);
    }

    [Fact]
    public void Curators_NeverPublishWithinMostOfATurnOfEachOther()
    {
        const long TurnMs = 10_000, StartMs = 1_800_000_000_123;
        List<long> ListTimes(int position) =>
        [
            .. Enumerable.Range(0, 200).Select(step => StartMs + 317 * step)
                .Select(nowMs => nowMs + PublishingTurns.GetWaitMs(position, curators: 3, TurnMs, nowMs)),
        ];

        var gaps = ListTimes(0).Concat(ListTimes(2))
            .SelectMany(_ => ListTimes(1), (one, other) => Math.Abs(one - other));

        Assert.InRange(gaps.Min(), TurnMs * 3 / 4, TurnMs);
        Assert.Equal(0, PublishingTurns.GetWaitMs(0, curators: 1, TurnMs, StartMs + TurnMs / 2));
    }
}
