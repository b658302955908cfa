using System.Text;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Tests.Formats.Metadata;

public class InferenceTaskMetadataTests
{
    [Theory]
    [InlineData("pipeline_tag: translation\nlibrary_name: peft", "LlamaForCausalLM", true, "translation", "peft")]
    [InlineData("license: mit", "LlamaForCausalLM", true, "text-generation", "transformers")]
    [InlineData("license: mit", "T5ForConditionalGeneration", true, "", "transformers")]
    [InlineData("license: mit", "llama", false, "", "")]
    public void Create_PrefersTheCard(string card, string architecture, bool hasConfig, string tag, string library) =>
        Assert.Equal(
            new InferenceTaskMetadata(tag, library),
            InferenceTaskMetadata.Create(
                ModelCard.Read(Encoding.UTF8.GetBytes($"---\n{card}\n---\n")), architecture, hasConfig));
}
