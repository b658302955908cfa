using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Export.ToolCaches;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// Ollama's manifest for a GGUF file, the same as <c>export</c> writes, and those of its blobs that are not files of
/// the model.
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
            Architecture = entry.Facts?.Architecture ?? "",
            Files = { revision.Files.Values.Select(Describe) },
        };
        if (OllamaSetupStore.Find(state, entry.Model, file.File.Sha256) is { } setup) model.OllamaSetups.Add(setup);
        var projector = FindProjector(revision, weights);
        var texts = OllamaLayoutBuilder.Create(model, Describe(file), projector is null ? null : Describe(projector))
            .Texts.Select(text => Encoding.UTF8.GetBytes(text.Text)).ToArray();
        return new OllamaImage(texts[^1], [.. texts[..^1]]);
    }

    /// <summary>Returns the tag under which a revision was adopted from Ollama; null if it was not.</summary>
    public static string? GetAdoptedTag(CataloguedRevision revision) =>
        OllamaModelName.Parse(revision.Entries[0].Source) is { } name && name.CatalogueName == revision.Model
            ? name.Tag : null;

    /// <summary>Returns the path of an adopted revision's weights; null if it has no GGUF weights.</summary>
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
