using Google.Protobuf;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Stores the Ollama settings (name, template, parameters) of models that Ollama pulled from Hugging Face. The
/// catalogue has only such a model's GGUF files, so the settings are kept on this node alone. They are keyed by both
/// the model's name and its weights' hash, because different models can have the same weights.
/// </summary>
public static class SavedOllamaSettings
{
    /// <summary>Saves Ollama settings, replacing any for the same model and weights. Ignores invalid ones.</summary>
    public static void Save(StateFolder state, OllamaSetupInfo setup)
    {
        if (!Hash256.TryParseHex(setup.WeightsSha256, out var weights)
            || OllamaModelName.Parse(setup.Name) is not { } name
            || setup.Equals(FindForOwner(state, name.CatalogueName, weights))) return;
        var path = GetPath(state, name.CatalogueName, weights);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        AtomicFile.Write(path, setup.ToByteArray(), UnixFileMode.UserRead | UnixFileMode.UserWrite, replace: true);
    }

    /// <summary>
    /// Looks up saved Ollama settings by model name (ORG/MODEL) and the SHA-256 of the weights. Returns null if there
    /// are none, or if the model came from a private registry.
    /// </summary>
    public static OllamaSetupInfo? Find(StateFolder state, string model, Hash256 weights) =>
        FindForOwner(state, model, weights) is { } setup && OllamaModelName.Parse(setup.Name) is { IsPublic: true }
            ? setup : null;

    /// <summary>
    /// Returns a model's saved Ollama settings; null if missing or damaged. Unlike <see cref="Find"/>, it includes
    /// models that came from a private registry.
    /// </summary>
    public static OllamaSetupInfo? FindForOwner(StateFolder state, string model, Hash256 weights)
    {
        try
        {
            return BoundedFileReader.ReadStart(GetPath(state, model, weights)) is { Length: > 0 } bytes
                ? OllamaSetupInfo.Parser.ParseFrom(bytes) : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static string GetPath(StateFolder state, string model, Hash256 weights) => Path.Combine(
        state.FolderPath, "ollama",
        Hash256.Compute(Encoding.UTF8.GetBytes($"{model.ToUpperInvariant()} {weights}")).ToString());
}
