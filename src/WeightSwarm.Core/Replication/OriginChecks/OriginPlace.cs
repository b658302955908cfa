using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.OriginChecks;

/// <summary>A commit of a repository on a hub.</summary>
/// <param name="Root">Of the hub; its path ends with a slash.</param>
/// <param name="Model">ORG/MODEL.</param>
/// <param name="Revision">A commit, a branch or a tag.</param>
public sealed record HubPlace(Uri Root, string Model, string Revision);

/// <summary>Where watchers look for a model.</summary>
/// <param name="Files">Under which its files lie.</param>
/// <param name="Hub">The repository, where that address has the form of a hub's; else null.</param>
public sealed record OriginPlace(Origin Files, HubPlace? Hub)
{
    /// <summary>The place of an entry; null where nothing says where it came from.</summary>
    public static OriginPlace? Of(Entry entry, Policy policy)
    {
        var address = entry.Origin.Length > 0 ? entry.Origin : Presumed(entry, policy);
        if (address is null || Origin.Parse(address, out _) is not { } files) return null;
        return new OriginPlace(files, files.ToString().Split('/') switch
        {
            [.. { Length: >= 3 } root, var org, var model, "resolve", var revision, ""] => new HubPlace(
                new Uri(string.Join('/', root) + "/"), $"{org}/{model}", Uri.UnescapeDataString(revision)),
            _ => null,
        });
    }

    /// <summary>
    /// A commit without a source came out of a hub's cache or a clone, and is looked for on the public hub. The names
    /// in a private network are none of that hub's business, and those of a drill are made up.
    /// </summary>
    private static string? Presumed(Entry entry, Policy policy) =>
        !policy.IsPrivate && policy.Pace == Pace.Real && entry.Source.Length == 0
        && entry.Revision.Split('+')[0] is var commit && ModelName.IsCommit(commit)
        && ModelName.Parse(entry.Model, out _) is { } name
            ? $"https://huggingface.co/{name}/resolve/{commit}/" : null;
}
