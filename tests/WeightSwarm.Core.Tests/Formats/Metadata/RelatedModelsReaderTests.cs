using System.Text;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Tests.Formats.Files;

namespace WeightSwarm.Tests.Formats.Metadata;

/// <summary>References to other models in the cards and configuration files of real kinds of models.</summary>
public class RelatedModelsReaderTests
{
    private const string Self = "org/model", Weights = "model.safetensors", Adapter = "adapter_model.safetensors";
    private const string Llama = "meta-llama/Llama-3.1-8B";

    [Fact]
    public void Adapter_NeedsBaseFromConfig_NotFromCard() => Check(
        "unsloth/Llama-3.1-8B-bnb-4bit: base-model", $"made from {Llama}",
        $"base_model: {Llama}\nlibrary_name: peft", [Adapter],
        ("adapter_config.json", """
            {"auto_mapping": null, "base_model_name_or_path": "unsloth/Llama-3.1-8B-bnb-4bit", "peft_type": "LORA"}
            """));

    [Fact]
    public void Adapter_WithLocalBasePath_NeedsBaseFromCard() => Check(
        $"{Llama}: base-model", "", $"base_model:\n- {Llama}\ntags:\n- lora", [Adapter],
        ("adapter_config.json", """{"base_model_name_or_path": "/home/me/llama"}"""));

    [Theory]
    [InlineData("base_model: black-forest-labs/FLUX.1-dev\ntags: [text-to-image, lora, diffusers]", true)]
    [InlineData("base_model: black-forest-labs/FLUX.1-dev\nbase_model_relation: adapter", true)]
    [InlineData("base_model: black-forest-labs/FLUX.1-dev\nbase_model_relation: quantized\ntags: [lora]", false)]
    [InlineData("base_model: black-forest-labs/FLUX.1-dev", false)]
    public void StyleModel_NeedsBase_IfCardDeclaresAdapter(string card, bool isNeeded) => Check(
        isNeeded ? "black-forest-labs/FLUX.1-dev: base-model" : "",
        isNeeded ? "" : "made from black-forest-labs/FLUX.1-dev", card, ["style.safetensors"]);

    [Theory]
    [InlineData("llama-merged-Q4_K_M.gguf", false)]
    [InlineData("my-lora-f16.gguf", true)]
    public void GgufAdapter_IsRecognisedByFileName(string file, bool isNeeded) => Check(
        isNeeded ? $"{Llama}: base-model" : "", isNeeded ? "" : $"made from {Llama}",
        $"base_model: {Llama}\ntags: [lora, gguf]", [file]);

    [Fact]
    public void MergedAdapter_NeedsNoBase() => Check(
        "", $"made from {Llama}", $"base_model: {Llama}\ntags: [lora]", [Weights, "tokenizer.json"],
        ("adapter_config.json", $$"""{"base_model_name_or_path": "{{Llama}}"}"""));

    [Fact]
    public void Merge_ListsAllSourceModels() => Check(
        "", "made from a/one, made from b/two", "base_model: [a/one, b/two, A/One, org/model]", [Weights]);

    [Fact]
    public void Code_IsNeededOnlyFromOtherRepositories() => Check(
        "THUDM/glm-4-9b: code", "", "", [Weights],
        ("config.json", """
            {"auto_map": {"AutoConfig": "THUDM/glm-4-9b--configuration_chatglm.ChatGLMConfig",
             "AutoModel": "modeling_chatglm.ChatGLMModel", "AutoModelForCausalLM": "org/model--modeling.Own"}}
            """),
        ("tokenizer_config.json", """
            {"auto_map": {"AutoTokenizer": ["THUDM/glm-4-9b--tokenization_chatglm.ChatGLM4Tokenizer", null]},
             "chat_template": "a--b.c", "bad": "\ud800"}
            """));

    [Fact]
    public void Components_FromOtherRepositories_AreListedOncePerModel() => Check(
        "stabilityai/stable-diffusion-xl-base-1.0: text-encoder, tokenizer; madebyollin/sdxl-vae-fp16-fix: vae", "",
        "", ["unet/diffusion_pytorch_model.safetensors"],
        ("modular_model_index.json", """
            {"_class_name": "StableDiffusionXLModularLoader", "force_zeros_for_empty_prompt": true,
             "guider": ["diffusers", "ClassifierFreeGuidance", {"repo": null, "subfolder": null}],
             "text_encoder": [null, null, {"repo": "stabilityai/stable-diffusion-xl-base-1.0"}],
             "text_encoder_2": [null, null, {"repo": "stabilityai/stable-diffusion-xl-base-1.0"}],
             "tokenizer": [null, null, {"repo": "stabilityai/stable-diffusion-xl-base-1.0"}],
             "unet": ["diffusers", "UNet2DConditionModel", {"repo": "org/model", "subfolder": "unet"}],
             "vae": ["diffusers", "AutoencoderKL",
                 {"pretrained_model_name_or_path": "madebyollin/sdxl-vae-fp16-fix"}]}
            """));

    [Theory]
    [InlineData("""{"mm_vision_tower": "openai/clip-vit-large-patch14-336"}""",
        "openai/clip-vit-large-patch14-336: vision-encoder")]
    [InlineData("""{"text_model_id": "meta-llama/Llama-3.1-8B", "audio_model_id": "openai/whisper-medium"}""",
        "openai/whisper-medium: audio-encoder; meta-llama/Llama-3.1-8B: language-model")]
    [InlineData("""{"speculators_config": {"verifier": {"name_or_path": "zai-org/GLM-5.2-FP8"}}}""",
        "zai-org/GLM-5.2-FP8: target-model")]
    [InlineData("""{"tokenizer_name": "EleutherAI/gpt-neox-20b"}""", "EleutherAI/gpt-neox-20b: tokenizer")]
    [InlineData("""{"_name_or_path": "lmsys/vicuna-7b-v1.5", "vision_config": {"_name_or_path": "a/b"}}""", "")]
    [InlineData("""{"mm_vision_tower": "VLN-CE/models/eva_vit_g.pth", "text_model_id": null}""", "")]
    [InlineData("""["mm_vision_tower"]""", "")]
    [InlineData("{", "")]
    public void Config_ListsExternalComponents(string config, string needed) =>
        Check(needed, "", "", [Weights], ("config.json", config));

    [Theory]
    [InlineData("LlamaForCausalLM", "", "Qwen/Qwen3-8B: tokenizer")]
    [InlineData("LlamaForCausalLM", "tokenizer.json", "")]
    [InlineData("Wav2Vec2ForSequenceClassification", "", "")]
    public void LanguageModel_WithoutTokenizer_NeedsBaseTokenizer(string kind, string tokenizer, string needed) =>
        Check(
            needed, needed.Length > 0 ? "" : "made from Qwen/Qwen3-8B", "base_model: Qwen/Qwen3-8B",
            [Weights, .. tokenizer.Length > 0 ? [tokenizer] : Array.Empty<string>()],
            ("config.json", $$"""{"architectures": ["{{kind}}"]}"""));

    [Fact]
    public void ControlNet_NeedsBaseModel() => Check(
        "stabilityai/sdxl: base-model", "", "base_model: stabilityai/sdxl", ["diffusion_pytorch_model.safetensors"],
        ("config.json", """{"_class_name": "ControlNetModel"}"""));

    [Fact]
    public void SpeechPipeline_NeedsComponentModels() => Check(
        "pyannote/wespeaker-voxceleb-resnet34-LM: embedding; pyannote/segmentation-3.0: segmentation", "", "",
        ["handler.py"], ("config.yaml", """
            pipeline:
              name: pyannote.audio.pipelines.SpeakerDiarization
              params:
                clustering: AgglomerativeClustering
                embedding: pyannote/wespeaker-voxceleb-resnet34-LM
                embedding_exclude_overlap: true
                segmentation: pyannote/segmentation-3.0  # the newest
                plda: $model/plda
            """));

    [Theory]
    [InlineData("adapter", $"{Llama}: base-model", "")]
    [InlineData("model", "", Llama)]
    public void Gguf_HeaderTypeDeterminesWhetherBaseIsNeeded(string type, string needed, string madeFrom)
    {
        var file = new GgufWriter(3, false).Start(0, 3)
            .Text("general.base_model.0.repo_url").U32(8).Text($"https://huggingface.co/{Llama}")
            .Text("general.base_model.1.repo_url").U32(8).Text("https://github.com/a/b")
            .Text("general.type").U32(8).Text(type).Data(32, 0);
        foreach (var chunk in (int[])[1, int.MaxValue])
        {
            var reader = new RelatedModelsReader(Self, ["b.gguf", "a.gguf", "a.txt"]);
            Assert.Equal("a.gguf", reader.GgufPath);
            reader.Read(ParserFeeder.Run(new GgufParser("a.gguf", file.Length), file, chunk));
            var found = reader.Build(null);
            Assert.Equal((needed, madeFrom), (FormatNeeded(found), string.Join(", ", found.DerivedFrom)));
        }
    }

    private static void Check(
        string needed, string madeFrom, string card, string[] paths, params (string Path, string Text)[] configs)
    {
        var reader = new RelatedModelsReader(Self, [.. paths, .. configs.Select(file => file.Path)]);
        Assert.Equal(configs.Select(file => file.Path).Order(), reader.ConfigPaths.Order());
        foreach (var (path, text) in configs) reader.Read(path, Encoding.UTF8.GetBytes(text));
        var found = reader.Build(ModelCard.Read(Encoding.UTF8.GetBytes($"---\n{card}\n---\n")));
        Assert.Equal(needed, FormatNeeded(found));
        Assert.Equal(madeFrom, string.Join(", ", found.DerivedFrom.Select(model => $"made from {model}")));
    }

    private static string FormatNeeded(RelatedModels found) =>
        string.Join("; ", found.Required.Select(needed => $"{needed.Model}: {string.Join(", ", needed.Parts)}"));
}
