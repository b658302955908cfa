using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>Describes the security risks of loading a Python pickle file.</summary>
internal static class PickleSafetyWarnings
{
    public static IEnumerable<FileSafetyWarning> List(string path, PickleParser parser)
    {
        yield return new FileSafetyWarning(ModelSafetyLabels.ContainsPickle, path, "is a pickle");
        var danger = parser.Danger ?? (parser.Error is { } fault ? fault.Message : null);
        if (danger is not null)
            yield return new FileSafetyWarning(ModelSafetyLabels.DangerousPickle, path, $"is a pickle, and {danger}");
        else if (parser.EndsAtArray)
            yield return UnknownContentWarning.Create(
                path, "is a pickle with embedded arrays; the data after them was not inspected");
    }
}

/// <summary>Describes the security risks of loading a Keras model file.</summary>
internal static class KerasSafetyWarnings
{
    /// <summary>Lists the layers that run code when loaded.</summary>
    public static IEnumerable<FileSafetyWarning> List(string path, KerasUnsafeLayerScanner parser)
    {
        if (parser.HasLambda)
            yield return new FileSafetyWarning(
                ModelSafetyLabels.ContainsCode, path, "has a Lambda layer, whose bytecode Keras runs");
        if (!parser.HasTorchModule) yield break;
        yield return new FileSafetyWarning(
            ModelSafetyLabels.ContainsPickle, path, "has a pickled torch module in its configuration");
        yield return new FileSafetyWarning(
            ModelSafetyLabels.DangerousPickle, path,
            "has a pickled torch module in its configuration, which Keras loads");
    }
}

/// <summary>Creates the security warning for a file whose content could not be identified.</summary>
internal static class UnknownContentWarning
{
    public static FileSafetyWarning Create(string path, string reason) => new(ModelSafetyLabels.Unknown, path, reason);
}
