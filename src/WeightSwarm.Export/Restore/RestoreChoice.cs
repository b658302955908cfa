using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>Chooses the commit whose files a command writes, for a member, on a site and on a disk.</summary>
/// <param name="Warn">Receives what the user must know, such as that this is not the latest commit.</param>
public sealed record RestoreChoice(Action<string> Warn)
{
    private const int RemnantRatio = 5;

    /// <summary>
    /// Returns the name with the commit to write. <paramref name="hasAttached"/> tells whether a commit's own files can
    /// be had, and <paramref name="hint"/> is as for <see cref="NameLookup.RequireCommit"/>.
    /// </summary>
    /// <exception cref="CommandException">The name leads to no single commit.</exception>
    public async Task<ResolvedName> ChooseAsync(
        ResolvedName name, Func<ModelCommit, Task<bool>> hasAttached, string? hint = null)
    {
        var newest = name.RequireCommit(hint);
        if (!name.FollowsMain) return name;

        // A lab may replace its weights with a placeholder, and older versions moved the name to any commit.
        if (newest.Completeness == ModelFileSetCompleteness.Commit && name.Earlier
            .FirstOrDefault(one => one.ModelId != newest.ModelId && one.Bytes / RemnantRatio > newest.Bytes) is { } old)
            Warn($"this revision has only {ByteSize.Format(newest.Bytes)}; the earlier {old.ShortName} has " +
                ByteSize.Format(old.Bytes));
        var chosen = await NameLookup.FindAvailableAsync(newest, hasAttached);
        if (chosen == newest) return name;
        Warn($"the small files of the newest commit, {newest.Revision[..12]}, are unavailable; this is " +
            $"{chosen.ShortName}, which has the same weights");
        return name with { Commit = chosen, Revision = ModelRevision.List([chosen])[0] };
    }
}
