using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Export.ToolCaches;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// An Ollama registry image for a GGUF file: its manifest (identical to the one that <c>export</c> writes) and the
/// generated blobs that it references in addition to the model's files.
/// </summary>
internal sealed record OllamaImage(byte[] Manifest, ImmutableArray<byte[]> GeneratedBlobs)
{
    /// <summary>Builds the image for the GGUF file at the path <paramref name="weights"/>.</summary>
    public static OllamaImage Create(ServedModelRevision revision, string weights, StateFolder state)
    {
        var file = revision.Files[weights];
        var entry = file.Content.Entry;
        var model = new LocateReply
        {
            Model = new ModelInfo { Name = entry.Model, Source = entry.Source },
            Architecture = entry.WeightMetadata?.Architecture ?? "",
            Files = { revision.Files.Values.Select(Describe) },
        };
        if (SavedOllamaSettings.Find(state, entry.Model, file.File.Sha256) is { } setup) model.OllamaSetups.Add(setup);
        var projector = FindProjector(revision, weights);
        var texts = OllamaLayoutBuilder.Create(model, Describe(file), projector is null ? null : Describe(projector))
            .Texts.Select(text => Encoding.UTF8.GetBytes(text.Text)).ToArray();
        return new OllamaImage(texts[^1], [.. texts[..^1]]);
    }

    /// <summary>Returns the Ollama tag of a revision that <c>adopt</c> imported from Ollama; otherwise null.</summary>
    public static string? GetAdoptedTag(CataloguedModelRevision revision) =>
        OllamaModelName.Parse(revision.Entries[0].Source) is { } name && name.CatalogueName == revision.Model
            ? name.Tag : null;

    /// <summary>Returns the path of the GGUF weights in a revision imported from Ollama; null if it has none.</summary>
    public static string? FindAdoptedWeights(ServedModelRevision revision)
    {
        var layers = OllamaLayerNames.ListLayers([.. revision.Files.Keys]).ToList();
        // Weights that Ollama pulled from Hugging Face have that file's name, not a layer's.
        return layers.Find(layer => layer.Kind == OllamaLayerNames.Weights).Path ?? GgufQuantisationSelector.Select(
            revision.Files.Keys.Except(layers.Select(layer => layer.Path)), GgufQuantisationSelector.DefaultTag)
            .FirstOrDefault();
    }

    /// <summary>Returns the vision projector for a GGUF file; null if the revision has none.</summary>
    public static ServedModelFile? FindProjector(ServedModelRevision revision, string weights) =>
        GgufQuantisationSelector.FindProjector(
            revision.Files.Keys, GgufQuantisationSelector.ListTags([weights]).FirstOrDefault("")) is { } path
            ? revision.Files[path] : null;

    private static LocatedFileInfo Describe(ServedModelFile file) =>
        new() { Path = file.File.Path, Bytes = (ulong)file.File.Bytes, Sha256 = file.File.Sha256.ToString() };
}
