using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Keeps a site from changing the files that this network's own names, branches and tags refer to.</summary>
internal static class MirroredNames
{
    /// <summary>Removes the aliases of a site's entry that already refer to entries from other sources.</summary>
    /// <exception cref="CommandException">Its name or its unproved revision refers to such an entry.</exception>
    public static CatalogueEntry Restrict(CatalogueEntry entry, IReadOnlyCollection<CatalogueEntry> own) => entry with
    {
        RepositoryId = ModelReferenceResolver.Find(entry.Model, own).IsEmpty ? entry.RepositoryId : "",
        Attachments = [],
        Aliases = RestrictAliases(entry.FirstCommit, own),
    };

    /// <summary>Like <see cref="Restrict"/>, but returns the remaining aliases of one commit.</summary>
    public static ModelAliases RestrictAliases(ModelCommit commit, IReadOnlyCollection<CatalogueEntry> own)
    {
        bool IsTaken(string name) => !ModelReferenceResolver.Find(name, own).IsEmpty;

        var named = ModelReferenceResolver.Resolve(commit.Model, new(own.ListCommits())).Matches;
        var aliases = commit.Aliases;
        var isSameRevision = IsTaken($"{commit.Model}@{commit.Revision.Split('+')[0]}");
        // A proof shows that files belong to a commit, but not that none is missing.
        var isSubset = named.Any(other => other.Revision == commit.Revision && other.Bytes > commit.Bytes);
        var isOtherRepository = named.Any(other => other.Repository != commit.Repository);
        var isUnprovenRival = isSameRevision && commit.ProofHash is null;
        if (isOtherRepository || isSubset || isUnprovenRival)
            throw new CommandException(
                ErrorCode.Rejected, $"this network uses the name {commit.ShortName} for another entry");
        return ModelAliases.Create(
            aliases.Refs.Where(one => !IsTaken($"{commit.Model}@{one.Name}")),
            aliases.Names.Where(name => !IsTaken(name)), named.IsEmpty ? aliases.IsOffMain : !isSameRevision,
            aliases.Commits.Where(one => !IsTaken(one.Model)), aliases.Torrents);
    }
}
