using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;

namespace WeightSwarm.Tests.Import.History;

public sealed class HistoryFileRuleTests
{
    private static readonly HistoryFileRule _rule = new(
        [Describe("results.csv", "scrubbed"), Describe("vae/config.json", "{}")], namedCode: ["modeling_m.py"]);

    [Theory]
    [InlineData("README.md")]
    [InlineData("LICENSE")]
    [InlineData("MODEL_LICENSE.txt")]
    [InlineData(".gitattributes")]
    [InlineData("generation_config.json")]
    [InlineData("model.safetensors.index.json")]
    [InlineData("tokenizer.model.v3")]
    [InlineData("qwen.tiktoken")]
    [InlineData("chat_template.jinja")]
    [InlineData("additional_chat_templates/tools.jinja")]
    [InlineData("vae/config.json")]
    [InlineData("modeling_m.py")]
    public void CardsLicencesAndWhatLoadersRead_MayDiffer(string path) =>
        Assert.True(_rule.Allows(ToCommitFile(Describe(path, "earlier"))));

    [Theory]
    [InlineData("survey_answers.csv")]
    [InlineData("survey_answers.json")]
    [InlineData("notes.md")]
    [InlineData("driver_license_numbers.txt")]
    [InlineData("LICENSE.csv")]
    [InlineData("training_args.bin")]
    [InlineData("training_config.json")]
    [InlineData("train.py")]
    [InlineData("letter.jinja")]
    [InlineData("wandb/run-1/files/config.yaml")]
    [InlineData("checkpoint-500/config.json")]
    [InlineData("vae/modeling_m.py")]
    public void AnyOtherFile_RulesTheCommitOut(string path) =>
        Assert.Equal(path, _rule.FindForbidden(CommitFile.From([Describe("README.md", "a"), Describe(path, "b")])));

    [Fact]
    public void FileOfAnAddedCommit_IsAllowed_OnlyWithTheSameContentAndPath()
    {
        Assert.True(_rule.Allows(ToCommitFile(Describe("results.csv", "scrubbed"))));
        Assert.False(_rule.Allows(ToCommitFile(Describe("results.csv", "personal"))));
        Assert.False(_rule.Allows(ToCommitFile(Describe("patients.csv", "scrubbed"))));
    }

    [Theory]
    [InlineData("config.json", """{"auto_map": {"AutoModel": "modeling_m.Model"}}""", "modeling_m.py")]
    [InlineData("text/tokenizer_config.json", """{"auto_map": {"AutoTokenizer": ["tok.Slow", null]}}""", "text/tok.py")]
    [InlineData("config.json", """{"auto_map": {"AutoModel": "lab/code--modeling.Model"}}""", "")]
    [InlineData("config.json", """{"auto_map": {"AutoModel": "../secret.Model"}}""", "")]
    [InlineData("config.json", """{"note": "train.Main"}""", "")]
    [InlineData("config.json", "[]", "")]
    [InlineData("config.json", """{"auto_map": """, "")]
    [InlineData("config.json", "", "")]
    public void AutoMap_NamesOnlyModulesBesideItsConfiguration(string path, string config, string expected) =>
        Assert.Equal(expected, string.Join(' ', LoaderFiles.ListNamedCode(path, Encoding.UTF8.GetBytes(config))));

    private static ManifestFile Describe(string path, string text) =>
        new(path, text.Length, Hash256.Compute(Encoding.UTF8.GetBytes(text)), default);

    private static CommitFile ToCommitFile(ManifestFile file) => CommitFile.From([file])[0];
}
