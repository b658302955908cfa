using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>The first step of <see cref="ModelReferenceResolver"/>: the revisions that fit a text.</summary>
/// <param name="Reference">The text without its quantisation.</param>
/// <param name="All">The revisions of every model that has the name.</param>
/// <param name="Matching">Those that also fit the rest of the text.</param>
internal sealed record RevisionMatch(
    ModelReference Reference, ImmutableArray<ModelRevision> All, ImmutableArray<ModelRevision> Matching)
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    // A client's tag, such as 1000, must not be taken for the start of a commit.
    private const int MinTypedDigits = 4, MinRequestedDigits = 7;

    /// <summary>The quantisation; empty if there is none.</summary>
    public string Tag { get; private init; } = "";

    public bool IsSubstitute { get; private init; }

    /// <summary>Whether the tag is the label of an entry, which then stands for exactly its own files.</summary>
    private bool IsLabel { get; init; }

    public bool FollowsMain => GitRef.Shorten(Reference.Revision) is "" or GitRef.Main;

    /// <summary>The revision that the name leads to; several if nothing decides between them.</summary>
    public ImmutableArray<ModelRevision> Preferred { get; private init; }

    /// <summary>The earlier revisions of main that may supply files.</summary>
    public IEnumerable<ModelRevision> Earlier => (FollowsMain || IsSubstitute) && !IsLabel && Preferred is [var main]
        ? MainHistory.ListEarlier(All.Where(one => one.Name == main.Name), main.Commit) : [];

    /// <summary>The matching commits. An exact revision beats its selections, and a name beats an alias.</summary>
    public ImmutableArray<ModelCommit> Commits => FirstNonEmpty(
        Matching.SelectMany(one => one.Entries).Where(one => !FollowsMain && one.Revision == Reference.Revision),
        Matching.SelectMany(one => one.Entries.Where(one.Owns)).Where(_ => FollowsMain),
        Matching.SelectMany(one => one.Entries).Distinct());

    public static RevisionMatch Find(string text, NameScope scope)
    {
        var torrent = MagnetLink.Parse(text)?.InfoHashes.Last();
        var whole = scope.IsRequest ? ModelReference.SplitRevision(text) : ModelReference.Parse(torrent ?? text);
        var (reference, tag) = scope.IsRequest ? (whole, "") : whole.SplitTag();
        var all = FindById(reference, isMagnet: torrent is not null, scope);
        if (all.IsEmpty && !Hash256.TryParseHex(reference.Name, out _) && torrent is null)
            all = FindByName(reference.Name, statesKind: scope.IsRequest || ModelReference.IsAddress(text), scope);
        // A folder's revision may have a colon.
        if (all.Any(one => one.Entries[0].Revision == whole.Revision)) (reference, tag) = (whole, "");

        var revision = GitRef.Shorten(reference.Revision);
        var match = new RevisionMatch(reference, all, SelectRevisions(all, reference.Revision, scope)) { Tag = tag };
        if (match.Matching.IsEmpty && revision.Length >= MinRequestedDigits)
            match = match with
            {
                Matching = all.RemoveAll(one => !SubstituteCommitId.StandsFor(revision, one.Commit)),
                IsSubstitute = true,
            };
        var tagged = tag.Length == 0 ? [] : Narrow(match.Matching, commit => HasOllamaTag(commit, tag));
        // Ollama stores several tags with the same content as one model.
        var isDefaultTag = tag == GgufQuantisationSelector.DefaultTag
            && match.Commits.All(commit => commit.Entry.Source.Length > 0);
        if (!tagged.IsEmpty) match = match with { Matching = tagged, Tag = "" };
        else if (isDefaultTag) match = match with { Tag = "" };
        // A quantisation is looked up in the file lists, because a whole commit may have it too.
        else if (tag.Length > 0 && !GgufQuantisationSelector.IsQuantisation(tag)
            && Narrow(match.Matching, commit => ModelLabels.HasSelection(commit.Entry, tag)) is [_, ..] labelled)
            match = match with { Matching = labelled, Tag = "", IsLabel = true };

        var acceptsLatest = (revision == GitRef.Main || !tagged.IsEmpty) && scope.GetAddedMs is not null;
        var isDecided = match is { FollowsMain: true, Matching: [var first, ..] }
            && match.Matching.All(one => one.Name == first.Name) && (first.WasMain || acceptsLatest);
        return match with { Preferred = isDecided ? match.Matching[..1] : match.Matching };
    }

    public ModelRevision GetRevision(ModelCommit commit) =>
        Preferred.Concat(Earlier).First(revision => revision.Entries.Contains(commit));

    // An ID alone means exactly the files of its torrent. A magnet link may also be the one that they came from.
    private static ImmutableArray<ModelRevision> FindById(ModelReference id, bool isMagnet, NameScope scope)
    {
        if (id.Name.Length < ModelReferenceResolver.MinPrefixLength || !id.Name.All(char.IsAsciiHexDigit)) return [];
        var commits = scope.Commits.RemoveAll(commit => commit.IsAttached && id.Revision.Length == 0);
        var found = FirstNonEmpty(
            commits.Where(commit => HasId(commit.Entry, id.Name)),
            commits.Where(commit => isMagnet && commit.Aliases.Torrents.Contains(id.Name)));
        return ModelRevision.List(found, scope.GetCommitAddedMs);
    }

    // Runs for every entry of the catalogue, so it allocates nothing.
    private static bool HasId(CatalogueEntry entry, string prefix)
    {
        Span<byte> id = stackalloc byte[Hash256.Size];
        entry.ModelId.CopyTo(id);
        return StartsWithPrefix(id) || StartsWithPrefix(entry.InfoHashV1.AsSpan());

        bool StartsWithPrefix(ReadOnlySpan<byte> hash)
        {
            Span<char> hex = stackalloc char[2 * Hash256.Size];
            return Convert.TryToHexString(hash, hex, out var length) && hex[..length].StartsWith(prefix, AnyCase);
        }
    }

    private static ImmutableArray<ModelRevision> FindByName(string name, bool statesKind, NameScope scope)
    {
        // A folder may have been added under the organisation "datasets".
        var isDataset = DatasetName.IsDataset(name) && !scope.Commits.Any(commit => commit.Model == name);
        var wanted = isDataset ? DatasetName.ToCatalogueName(name) : LegacyModelNames.Resolve(name);
        bool IsOfKind(ModelCommit commit) => commit.IsDataset == isDataset || !(isDataset || statesKind);
        IEnumerable<string> ListNames(Func<ModelCommit, bool> fits) =>
            scope.Commits.Where(fits).Where(IsOfKind).Select(commit => commit.Model).Distinct();

        var names = FirstNonEmpty(
            ListNames(commit => commit.Model == wanted),
            ListNames(commit => commit.Model.Equals(wanted, AnyCase)),
            ListNames(commit => commit.Aliases.HasName(wanted)),
            ListNames(commit => ModelPath.GetFileName(commit.Model).Equals(wanted, AnyCase)),
            [wanted]);
        return [.. names.SelectMany(one => ListRevisions(one, isDataset, IsOfKind, scope))];
    }

    /// <summary>Lists a model's revisions, including commits whose files are catalogued as another commit.</summary>
    private static IEnumerable<ModelRevision> ListRevisions(
        string name, bool isDataset, Func<ModelCommit, bool> isOfKind, NameScope scope)
    {
        var own = ModelRevision.List(
            scope.Commits.Where(commit => commit.Model == name && isOfKind(commit)), scope.GetCommitAddedMs);
        // A dataset and a model that are the same commit have one entry.
        var aliases = (
            from commit in scope.Commits
            where !commit.Aliases.Commits.IsEmpty && (isOfKind(commit) || commit.Model != name)
            from alias in commit.Aliases.Commits
            where alias.Model.Equals(name, AnyCase)
            select (alias, commit)).ToLookup(one => one.alias.Commit);
        var completed = own.Select(revision =>
            revision.Entries.Any(commit => commit.Completeness != ModelFileSetCompleteness.Selection) ? revision
            : revision with { Entries = [.. revision.Entries.Union(aliases[revision.Commit].Select(a => a.commit))] });
        var borrowed =
            from same in aliases.ExceptBy(own.Select(revision => revision.Commit), same => same.Key)
            let model = same.First().alias.Model
            select new ModelRevision(
                isDataset ? DatasetName.ToRepository(model) : model, same.Key,
                same.Max(one => scope.GetCommitAddedMs(one.commit)), [.. same.Select(one => one.commit)])
            {
                Name = own.IsEmpty ? model : name,
                IsOffMain = !own.IsEmpty || same.All(one => one.alias.IsOffMain),
            };
        return completed.Concat(ModelRevision.Order(borrowed));
    }

    private static ImmutableArray<ModelRevision> SelectRevisions(
        ImmutableArray<ModelRevision> all, string revision, NameScope scope)
    {
        var branch = GitRef.Shorten(revision);
        if (revision.Length == 0)
            return FirstNonEmpty(all.Where(one => !one.IsHistory && one.Entries.Any(one.Owns)), all);
        if (branch == GitRef.Main)
            return [.. all.GroupBy(one => one.Name).SelectMany(model => MainHistory.SelectMain([.. model]))];
        // Tables truncate long revisions.
        var start = revision.TrimEnd('…', '.');
        var isPrefix = start.Length >= (scope.IsRequest ? MinRequestedDigits : MinTypedDigits);
        var tagged = all.RemoveAll(one => one.Refs.All(other => other.Name != branch));
        var letterCase = tagged.IsEmpty ? AnyCase : StringComparison.Ordinal;
        var called = Narrow(all, commit => commit.Revision.Equals(revision, letterCase));
        return FirstNonEmpty(
            all.Where(one => one.Commit.Equals(revision, AnyCase) || one.Branch == branch),
            // A client stores what it gets under the commit's ID, so it must get all of the commit.
            scope.IsRequest ? all.IntersectBy(called.Select(one => one.Commit), one => one.Commit) : [],
            Narrow(called, commit => commit.Revision == revision), called, tagged,
            all.Where(one => isPrefix && one.Commit.StartsWith(start, AnyCase)),
            Narrow(all, commit => isPrefix && !scope.IsRequest && commit.Revision.StartsWith(start, AnyCase)));
    }

    private static bool HasOllamaTag(ModelCommit commit, string tag) => commit.Entry.Source.EndsWith($":{tag}", AnyCase)
        || (commit.Entry.Source.Length > 0 && commit.Aliases.Refs.Any(one => one.Name.Equals(tag, AnyCase)));

    private static ImmutableArray<ModelRevision> Narrow(
        ImmutableArray<ModelRevision> revisions, Func<ModelCommit, bool> fits) =>
    [
        .. revisions.Select(one => one with { Entries = [.. one.Entries.Where(fits).Where(one.Owns)] })
            .Where(one => !one.Entries.IsEmpty),
    ];

    private static ImmutableArray<T> FirstNonEmpty<T>(params IEnumerable<T>[] choices) =>
        choices.Select(choice => choice.ToImmutableArray()).FirstOrDefault(choice => !choice.IsEmpty, []);
}
