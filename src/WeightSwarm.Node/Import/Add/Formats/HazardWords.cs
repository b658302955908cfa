using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Words about pickles.</summary>
internal static class Pickles
{
    /// <summary>The hazards of a pickle that was read.</summary>
    public static IEnumerable<Hazard> Hazards(string path, PickleParser parser)
    {
        yield return new Hazard(HazardLabels.ContainsPickle, path, "is a pickle");
        var danger = parser.Danger ?? (parser.Fault is { } fault ? fault.What : null);
        if (danger is not null)
            yield return new Hazard(HazardLabels.DangerousPickle, path, $"is a pickle, and {danger}");
        else if (parser.EndsAtArray)
            yield return Unknown.Of(path, "is a pickle with arrays in it, behind which it was not read");
    }
}

/// <summary>Words about what Keras saves.</summary>
internal static class Keras
{
    /// <summary>Layers that run code when they are loaded.</summary>
    public static IEnumerable<Hazard> Hazards(string path, KerasSettingsParser parser)
    {
        if (parser.HasLambda)
            yield return new Hazard(
                HazardLabels.ContainsCode, path, "has a Lambda layer, whose bytecode Keras runs");
        if (!parser.HasTorchModule) yield break;
        yield return new Hazard(HazardLabels.ContainsPickle, path, "has a module of torch pickled in its settings");
        yield return new Hazard(
            HazardLabels.DangerousPickle, path, "has a module of torch pickled in its settings, which Keras loads");
    }
}

/// <summary>Words about what is not understood.</summary>
internal static class Unknown
{
    /// <summary>Says why.</summary>
    public static Hazard Of(string path, string why) => new(HazardLabels.Unknown, path, why);
}
