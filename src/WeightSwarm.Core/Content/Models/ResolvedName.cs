using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>A further commit that has files of a name.</summary>
/// <param name="Commit">The commit.</param>
/// <param name="Files">The files that it adds to the name; empty if its file list is unknown.</param>
/// <param name="IsSelection">Whether it and the name's own commit are selections of one repository, which a command
/// that writes the name's files must put together. False for weights that a whole commit no longer has.</param>
public sealed record CoveredCommit(ModelCommit Commit, ImmutableArray<ManifestFile> Files, bool IsSelection);

/// <summary>The meaning of a name; see <see cref="ModelReferenceResolver.Resolve"/>.</summary>
public sealed record ResolvedName(string Text)
{
    /// <summary>All revisions of the named model, ordered as by <see cref="ModelRevision.List"/>.</summary>
    public ImmutableArray<ModelRevision> Revisions { get; init; } = [];

    /// <summary>Every commit that fits the name, including old and superseded ones.</summary>
    public ImmutableArray<ModelCommit> Matches { get; init; } = [];

    /// <summary>The commit that the name leads to; null if there is no such model, revision or file.</summary>
    public ModelCommit? Commit { get; init; }

    /// <summary>The revision of <see cref="Commit"/>, or else the one that lacks the requested files.</summary>
    public ModelRevision? Revision { get; init; }

    /// <summary>The files that were selected by globs or by a quantisation; empty for all.</summary>
    public ImmutableArray<FileGlob> Files { get; init; } = [];

    /// <summary>The commits with further files of the name.</summary>
    public ImmutableArray<CoveredCommit> Others { get; init; } = [];

    /// <summary>The commits between which only the user can choose; empty unless the name is ambiguous.</summary>
    public ImmutableArray<ModelCommit> Rivals { get; init; } = [];

    /// <summary>The earlier sets of weights of main, most recent first; empty if the name pins a commit.</summary>
    public ImmutableArray<ModelCommit> Earlier { get; init; } = [];

    /// <summary>The quantisation in the name; empty if there is none.</summary>
    public string Tag { get; init; } = "";

    /// <summary>Whether the name asks for main, or for no revision.</summary>
    public bool FollowsMain { get; init; }

    /// <summary>Whether the name selects only some of its entry's weights.</summary>
    public bool IsPart { get; init; }

    /// <summary>Whether file lists can change <see cref="Matches"/>.</summary>
    public bool MatchesByFiles => Tag.Length > 0 || IsPart || (!FollowsMain && !Earlier.IsEmpty);

    /// <summary>Why a file list that the result depends on could not be read; empty if all were.</summary>
    public string Unread { get; init; } = "";

    /// <summary><see cref="Commit"/>, which must exist, and then <see cref="Others"/>.</summary>
    public ImmutableArray<ModelCommit> Covered => [Commit!, .. Others.Select(other => other.Commit)];

    /// <summary>The commits that the text asks for by id, branch or tag; empty if it follows main.</summary>
    public ImmutableArray<ModelCommit> NamedCommits =>
        FollowsMain || Commit is null ? [] : Rivals.IsEmpty ? Covered : Rivals;
}
