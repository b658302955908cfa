using System.Collections.Immutable;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>The models found on this machine that match the arguments of <c>adopt</c>.</summary>
internal sealed class DiscoveredModelSelection
{
    private readonly HashSet<DiscoveredModel> _named = [];

    /// <summary>The models that match a name or folder argument; all models if there are no arguments.</summary>
    public ImmutableArray<DiscoveredModel> Models { get; private set; }

    /// <summary>Whether an argument names this model itself, not a folder or cache that contains it.</summary>
    public bool IsNamed(DiscoveredModel model) => _named.Contains(model);

    /// <param name="found">All models on the machine.</param>
    /// <param name="arguments">Names, URLs and paths.</param>
    /// <param name="isScan">Whether this is a scan, which includes the default locations unless names are
    /// given.</param>
    /// <exception cref="CommandException">A name matches no model.</exception>
    public static DiscoveredModelSelection Resolve(
        ImmutableArray<DiscoveredModel> found, string[] arguments, bool isScan)
    {
        var selection = new DiscoveredModelSelection { Models = found };
        if (arguments.Length == 0 || (isScan && arguments.All(Path.Exists))) return selection;
        selection.Models = [.. arguments.SelectMany(argument => selection.Match(found, argument)).Distinct()];
        return selection;
    }

    private List<DiscoveredModel> Match(ImmutableArray<DiscoveredModel> found, string argument)
    {
        if (Path.Exists(argument))
        {
            var path = Path.GetFullPath(argument);
            var inside = found.Where(model => model.Store.Path == path).ToList();
            // A store such as Ollama's is not the name of the only model in it.
            _named.UnionWith(inside.Where(model => model.IsPlain && IsOwnPath(path, model)));
            return inside;
        }
        var matches = found.Where(model => model.Matches(argument)).Select(model => model.Select(argument)).ToList();
        if (matches.Count == 0)
            throw new CommandException(
                ErrorCode.NoSuchModel,
                (Path.IsPathRooted(argument) ? $"'{argument}' does not exist, or you may not read it"
                    : $"no model '{argument}' was found on this machine")
                + ": 'weightswarm adopt --scan' lists the local models");
        // A locally created tag of a downloaded model shares that model's name.
        var hasPublic = matches.Exists(model => model.PrivateReason.Length == 0);
        _named.UnionWith(matches.Where(model => !hasPublic || model.PrivateReason.Length == 0));
        return matches;
    }

    // The model's folder or file, or its repository in a Hugging Face cache.
    private static bool IsOwnPath(string path, DiscoveredModel model) =>
        Path.TrimEndingDirectorySeparator(path) is var plain && (Path.TrimEndingDirectorySeparator(model.Path) == plain
            || Path.GetDirectoryName(model.Path) == Path.Combine(plain, "snapshots"));
}
