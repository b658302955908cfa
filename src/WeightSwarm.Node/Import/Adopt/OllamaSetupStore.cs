using Google.Protobuf;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>
/// Keeps the name, template and parameters of adopted Ollama models that are catalogued as Hugging Face files, and so
/// without them. They stay on this node, in one file per model name and GGUF file: different models can
/// have the same weights.
/// </summary>
internal static class OllamaSetupStore
{
    /// <summary>Stores a setup, replacing any other for its model and weights. Ignores an invalid one.</summary>
    public static void Save(StateFolder state, OllamaSetupInfo setup)
    {
        if (!Hash256.TryParseHex(setup.WeightsSha256, out var weights)
            || OllamaModelName.Parse(setup.Name) is not { } name
            || setup.Equals(FindForOwner(state, name.CatalogueName, weights))) return;
        var path = GetPath(state, name.CatalogueName, weights);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        AtomicFile.Write(path, setup.ToByteArray(), UnixFileMode.UserRead | UnixFileMode.UserWrite, replace: true);
    }

    /// <summary>Returns the setup that others may see for ORG/MODEL and the SHA-256 of its weights, or null.</summary>
    public static OllamaSetupInfo? Find(StateFolder state, string model, Hash256 weights) =>
        FindForOwner(state, model, weights) is { } setup && OllamaModelName.Parse(setup.Name) is { IsPublic: true }
            ? setup : null;

    /// <summary>Returns the setup even if it is from a private registry; null if it is missing or damaged.</summary>
    public static OllamaSetupInfo? FindForOwner(StateFolder state, string model, Hash256 weights)
    {
        try
        {
            return SmallFileReader.ReadBytes(GetPath(state, model, weights)) is { Length: > 0 } bytes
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
