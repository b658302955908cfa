using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Tests.Formats.Metadata;

/// <summary>Tools write both repository names and local paths into the same fields.</summary>
public class HubNameParserTests
{
    [Theory]
    [InlineData("meta-llama/Llama-3.1-8B", "meta-llama/Llama-3.1-8B")]
    [InlineData(" Qwen/Qwen3-8B ", "Qwen/Qwen3-8B")]
    [InlineData("gpt2", "openai-community/gpt2")]
    [InlineData("https://huggingface.co/Qwen/Qwen2.5-Coder-7B", "Qwen/Qwen2.5-Coder-7B")]
    [InlineData("https://huggingface.co/Qwen/Qwen3-8B/tree/main", "Qwen/Qwen3-8B")]
    [InlineData("/me/.cache/huggingface/hub/models--CohereLabs--tiny-aya/snapshots/0123", "CohereLabs/tiny-aya")]
    [InlineData("""C:\hub\models--org--name\snapshots\0123""", "org/name")]
    public void Parse_RepositoryReference_ReturnsName(string text, string name) =>
        Assert.Equal(name, HubNameParser.Parse(text));

    [Theory]
    [InlineData("")]
    [InlineData("TBA")]
    [InlineData("gpt3")]
    [InlineData("/kaggle/working/model")]
    [InlineData("/frozen/nemotron")]
    [InlineData("./llama-7b/")]
    [InlineData("../x")]
    [InlineData("~/llama")]
    [InlineData("models/llama-7b")]
    [InlineData("output/checkpoint-500")]
    [InlineData("my-run/checkpoint-500")]
    [InlineData("""D:\llama""")]
    [InlineData("https://github.com/org/name")]
    [InlineData("https://example.com/org/name")]
    [InlineData("file:///org/name")]
    [InlineData("org/na\u001b[31mme")]
    [InlineData("org/name; rm -rf ~")]
    [InlineData("org/$(id)")]
    [InlineData("org/--hub")]
    public void Parse_PathOrOtherText_ReturnsNull(string text) => Assert.Null(HubNameParser.Parse(text));
}
