using System.Text;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

/// <summary>Parameter counts of packed weights must match those shown by Hugging Face.</summary>
public class QuantisationConfigTests
{
    [Theory]
    [InlineData("""{"quant_method":"gptq","bits":4}""", "m.qweight", "I32", 800)]
    [InlineData("""{"quant_method":"gptq","bits":3}""", "m.qweight", "I32", 1000)]
    [InlineData("""{"quant_method":"gptq","bits":4}""", "m.qzeros", "I32", 0)]
    [InlineData("""{"quant_method":"gptq","bits":4}""", "m.g_idx", "I32", 0)]
    [InlineData("""{"quant_method":"awq","bits":4}""", "m.scales", "F16", 0)]
    [InlineData("""{"quant_method":"awq","bits":4}""", "lm_head.weight", "F16", 100)]
    [InlineData("""{"quant_method":"bitsandbytes","load_in_4bit":true}""", "m.weight", "U8", 200)]
    [InlineData("""{"quant_method":"bitsandbytes","load_in_8bit":true}""", "m.weight", "I8", 100)]
    [InlineData("""{"quant_method":"bitsandbytes","load_in_4bit":true}""", "m.weight.absmax", "U8", 0)]
    [InlineData("""{"quant_method":"bitsandbytes"}""", "m.weight.quant_state.bitsandbytes__nf4", "U8", 0)]
    [InlineData("""{"quant_method":"mxfp4"}""", "mlp.experts.down_proj_blocks", "U8", 200)]
    [InlineData("""{"quant_method":"mxfp4"}""", "mlp.experts.down_proj_scales", "U8", 0)]
    [InlineData("""{"quant_method":"fp8"}""", "m.weight", "F8_E4M3", 100)]
    [InlineData("""{"quant_method":"fp8"}""", "m.weight_scale_inv", "F32", 0)]
    [InlineData("""{"quant_method":"fp8"},"expert_dtype":"fp4" """, "a.experts.0.w1.weight", "I8", 200)]
    [InlineData(
        """{"quant_method":"compressed-tensors","format":"pack-quantized","config_groups":{"g":{"num_bits":4}}}""",
        "m.weight_packed", "I32", 800)]
    [InlineData("""{"quant_method":"compressed-tensors","format":"float-quantized"}""", "m.weight", "F8_E4M3", 100)]
    [InlineData("null", "m.qweight", "I32", 100)]
    [InlineData("null", "m.weight_scale", "F8_E8M0", 0)]
    public void CountParameters_TensorOf100Elements_MatchesHuggingFace(
        string config, string name, string dtype, long expected)
    {
        foreach (var text in (string[])
        [
            $$"""{"bits":7,"quantization_config":{{config}} }""",
            $$"""{"text_config":{"quantization_config":{{config}} } }""",
        ])
        {
            var parser = ParserFeeder.Run(new ModelConfigParser("config.json"), Encoding.UTF8.GetBytes(text), 9);
            Assert.Null(parser.Error);
            Assert.Equal(expected, parser.Quantisation.CountParameters(name, dtype, 100));
        }
    }

    [Theory]
    [InlineData("""{"quantization_config":null,"bits":8,"text_config":{"quantization_config":{"bits":4}}}""", 4)]
    [InlineData("""{"quantization_config":null,"vision_config":{"bits":8}}""", 0)]
    public void Parse_NullConfig_IgnoresTheFieldsAfterIt(string text, int bits)
    {
        var parser = ParserFeeder.Run(new ModelConfigParser("config.json"), Encoding.UTF8.GetBytes(text), 9);

        Assert.Equal(bits, parser.Quantisation.Bits);
    }
}
