using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Reads one commit on a hub, and the revisions that it is compared with.</summary>
/// <remarks>Its methods throw <see cref="CommandException"/> if the server fails.</remarks>
internal interface ICommitReader
{
    Task<ImmutableArray<HubFile>> ListFilesAsync(CancellationToken cancellation);

    /// <summary>Names a required file that is missing; null if there is none. Throws if it cannot be a model.</summary>
    Task<string?> FindMissingAsync(ImmutableArray<HubFile> files, CancellationToken cancellation);

    Task<ModelLicence> ReadLicenceAsync(ImmutableArray<HubFile> files, CancellationToken cancellation);

    /// <summary>Downloads a small file, for which the server lists no SHA-256, and returns that in hex.</summary>
    Task<string> HashAsync(HubFile file, CancellationToken cancellation);

    /// <summary>Returns the files of a catalogued revision; empty if no reachable node knows them.</summary>
    Task<IReadOnlyList<ManifestFile>> ListCataloguedAsync(ModelCommit commit, CancellationToken cancellation);
}

/// <summary>Decides whether a repository's head is complete, and how much of it the catalogue lacks.</summary>
internal static class CommitInspector
{
    // Beyond these, the download finds out whether the files are new.
    private const int MaxCompared = 32, MaxHashed = 100;

    /// <summary>The verdict about a placeholder, or a repository of code or a tokenizer that no model needs.</summary>
    public static FollowVerdict NoWeights { get; } = new(FollowCode.Incomplete, "has no weights yet");

    /// <summary>Returns the change that records the inspection in the repository.</summary>
    public static async Task<Func<FollowedRepository, FollowedRepository>> InspectAsync(
        ICommitReader commit, FollowedRepository repository, FollowContext context, CancellationToken cancellation)
    {
        var files = await commit.ListFilesAsync(cancellation);
        var bytes = files.Sum(file => file.Bytes);
        var revisions = context.GetRevisions(repository);
        Func<FollowedRepository, FollowedRepository> Record(InspectedCommit? head, FollowVerdict verdict) =>
            now => now with { Bytes = bytes, Head = head, Verdict = verdict, Revisions = revisions.Count };

        var hasWeights = files.Any(file => WeightFiles.IsWeights(file.Path, file.Bytes));
        if (!hasWeights && repository.Need is null) return Record(null, NoWeights);
        if (hasWeights && await commit.FindMissingAsync(files, cancellation) is { } missing)
            return Record(null, new(FollowCode.Incomplete, $"not completely uploaded; {PlainText.Sanitise(missing)}"));
        var licence = await LicenceInheritance.ApplyAsync(
            await commit.ReadLicenceAsync(files, cancellation), revisions,
            known => commit.ListCataloguedAsync(known, cancellation));
        var newest = revisions.OrderByDescending(model => model.AddedMs).Take(MaxCompared).Select(model => model.Entry);
        var usable = HubAddPlan.Without(files, ModelFolderScanner.ListUnusable(files.Select(file => file.Path)));
        var head = await CompareAsync(commit, usable, licence.Id, newest, cancellation);
        return Record(
            head with { InheritsLicence = licence.IsInherited, LacksWeights = !hasWeights },
            licence.Conflict.Length > 0 ? new(FollowCode.Licence, licence.Conflict) : new(FollowCode.Ready));
    }

    /// <summary>Compares a commit's files with those of the catalogued revisions.</summary>
    private static async Task<InspectedCommit> CompareAsync(
        ICommitReader commit, ImmutableArray<HubFile> files, string licence,
        IEnumerable<CatalogueEntry> revisions, CancellationToken cancellation)
    {
        var isSmall = false;
        var hashes = files.Where(file => file.Sha256.Length > 0).ToDictionary(file => file.Path, file => file.Sha256);
        var (knownHashes, knownSizes) = (new HashSet<string>(), new HashSet<(string Path, long Bytes)>());
        foreach (var entry in revisions)
        {
            var known = (await commit.ListCataloguedAsync(entry.FirstCommit, cancellation))
                .ToDictionary(file => file.Path);
            if (await IsSameAsync(known)) return new(0, licence, $"{entry.ModelId}");
            isSmall |= ModelLicence.AreSame(entry.Licence, licence)
                && AttachmentRule.Allows(CommitFile.From(files), isWhole: true, [.. known.Values]);
            knownHashes.UnionWith(known.Values.Select(file => $"{file.Sha256}"));
            knownSizes.UnionWith(known.Values.Select(file => (file.Path, file.Bytes)));
        }
        // A small file that keeps its size is not worth a request.
        bool IsKnown(HubFile file) => hashes.TryGetValue(file.Path, out var hash)
            ? knownHashes.Contains(hash) : knownSizes.Contains((file.Path, file.Bytes));
        return new(files.Where(file => !IsKnown(file)).Sum(file => file.Bytes), licence) { IsSmall = isSmall };

        async Task<bool> IsSameAsync(Dictionary<string, ManifestFile> known)
        {
            bool MayBeSame(HubFile file)
            {
                if (!known.TryGetValue(file.Path, out var old) || old.Bytes != file.Bytes) return false;
                return !hashes.TryGetValue(file.Path, out var hash) || hash == $"{old.Sha256}";
            }

            if (known.Count != files.Length || files.Length - hashes.Count > MaxHashed || !files.All(MayBeSame))
                return false;
            foreach (var file in files.Where(file => !hashes.ContainsKey(file.Path)))
                if ((hashes[file.Path] = await commit.HashAsync(file, cancellation)) != $"{known[file.Path].Sha256}")
                    return false;
            return true;
        }
    }
}
