using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// An Ollama registry image for a GGUF file: its manifest (identical to the one that <c>export</c> writes) and the
/// generated blobs that it references in addition to the model's files.
/// </summary>
internal sealed record OllamaImage(byte[] Manifest, ImmutableArray<byte[]> GeneratedBlobs)
{
    // Each GGUF file is compared with each projector, and anyone who may add a model chooses their number.
    private const int MaxProjectors = 64;

    /// <summary>Builds the image for the GGUF file or tensor at the path <paramref name="weights"/>.</summary>
    public static OllamaImage Create(ServedModelRevision revision, string weights, StateFolder state) =>
        Create(revision, weights, ListCompanions(revision), state);

    /// <summary>Builds every image of a revision, in time proportional to the number of its files.</summary>
    public static IEnumerable<OllamaImage> CreateAll(ServedModelRevision revision, StateFolder state)
    {
        var companions = ListCompanions(revision);
        var weights = GetAdoptedTag(revision.Revision) is null ? revision.Files.Keys.Where(ServedModelRevision.IsGguf)
            : FindAdoptedWeights(revision) is { } adopted ? [adopted] : [];
        return weights.Select(path => Create(revision, path, companions, state));
    }

    private static List<ServedModelFile> ListCompanions(ServedModelRevision revision) =>
        GetAdoptedTag(revision.Revision) is not null ? [.. revision.Files.Values]
            : [.. revision.Files.Keys.Where(GgufQuantisationSelector.IsProjector).Take(MaxProjectors)
                .Concat(revision.Files.Keys.Where(OllamaLayoutBuilder.IsHubLayer)).Select(revision.GetFile)];

    private static OllamaImage Create(
        ServedModelRevision revision, string weights, List<ServedModelFile> companions, StateFolder state)
    {
        var (file, model) = (revision.Files[weights], Describe(revision, companions));
        var entry = file.Content.Entry;
        model.Architecture = entry.WeightMetadata?.Architecture ?? "";
        var path = GgufQuantisationSelector.FindProjectorFor(companions.Select(one => one.File.Path), weights);
        var projector = revision.Files.GetValueOrDefault(path ?? "");
        if (SavedOllamaSettings.Find(state, entry.Model, file.File.Sha256) is { } setup)
        {
            model.OllamaSetups.Add(setup);
            if (Hash256.TryParseHex(setup.ProjectorSha256, out var hash)) projector ??= revision.FindByHash(hash);
        }

        var texts = OllamaLayoutBuilder.Create(model, Describe(file), projector is null ? null : Describe(projector))
            .Texts.Select(text => Encoding.UTF8.GetBytes(text.Text)).ToArray();
        return new OllamaImage(texts[^1], [.. texts[..^1]]);
    }

    /// <summary>Returns the Ollama tag of a revision that <c>adopt</c> imported from Ollama; otherwise null.</summary>
    public static string? GetAdoptedTag(ModelRevision revision) =>
        OllamaModelName.Parse(revision.Best.Entry.Source) is { } name && name.CatalogueName == revision.Model
            ? name.Tag : null;

    /// <summary>Returns the path of the first weights in a revision imported from Ollama; null if none.</summary>
    public static string? FindAdoptedWeights(ServedModelRevision revision) =>
        OllamaLayoutBuilder.FindAdoptedWeights(Describe(revision, revision.Files.Values))?.Path;

    /// <summary>Returns the vision projector for a GGUF file; null if the revision has none.</summary>
    public static ServedModelFile? FindProjector(ServedModelRevision revision, string weights) =>
        revision.Files.GetValueOrDefault(GgufQuantisationSelector.FindProjectorFor(revision.Files.Keys, weights)
            ?? OllamaLayerNames.GetFileName(OllamaLayerNames.Projector)!);

    private static LocateReply Describe(ServedModelRevision revision, IEnumerable<ServedModelFile> files) => new()
    {
        Model = new ModelInfo { Name = revision.Revision.Model, Source = revision.Best.Entry.Source },
        Files = { files.Select(Describe) },
        OllamaLayers = { revision.Best.Entry.OllamaLayers },
    };

    private static LocatedFileInfo Describe(ServedModelFile file) =>
        new() { Path = file.File.Path, Bytes = (ulong)file.File.Bytes, Sha256 = file.File.Sha256.ToString() };
}
