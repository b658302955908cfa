using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>
/// The expected result of an <c>add --anywhere</c>. Its licence is only a holder's claim. It has no files if a job is
/// continued while its holders are offline.
/// </summary>
public sealed record AnywhereAddPlan(string Model, string Revision, string Licence, int Files, long Bytes)
{
    private const int MaxMissing = 1000;

    /// <summary>This network's commit, if it already has every wanted file that was found; otherwise null.</summary>
    public ModelCommit? Known { get; private init; }

    /// <summary>Null if every wanted file was found.</summary>
    public CommitShortfall? Shortfall { get; private init; }

    /// <summary>The files that were found; empty if the commit is known or its holders are offline.</summary>
    public ImmutableArray<ManifestFile> Listed { get; private init; } = [];

    internal List<FoundCopy> Copies { get; private init; } = [];

    /// <summary>The wanted files that this node stores.</summary>
    internal List<ManifestFile> Held { get; private init; } = [];

    /// <inheritdoc cref="CommitCoverage.ProvedBytes"/>
    internal long ProvedBytes { get; private init; }

    internal static AnywhereAddPlan FromKnown(ModelCommit known) =>
        new(known.Model, known.Revision, known.Entry.Licence, known.Files, known.Bytes) { Known = known };

    /// <summary>Compares the strangers' copies with this network's. At most one of the lists may be empty.</summary>
    internal static AnywhereAddPlan Create(NameQuery query, List<FoundCopy> copies, List<PreservedCopy> own)
    {
        var offered = copies.SelectMany(copy => copy.Coverage.Files).Select(file => file.Path).ToHashSet();
        if (own.Find(copy => offered.IsSubsetOf(copy.Coverage.Paths)) is { } known)
        {
            // The strangers' proofs may show that a folder which this network lacks has no wanted file.
            var proved = CommitCoverage.Combine(query, [known.Coverage, .. copies.Select(copy => copy.Coverage)]);
            return FromKnown(known.Commit) with { Shortfall = FindShortfall(query, proved) };
        }

        var held = own.Where(copy => copy.IsHeld).Select(copy => copy.Coverage).ToList();
        var parts = held.Concat(copies.Select(copy => copy.Coverage)).ToList();
        var all = CommitCoverage.Combine(query, parts);
        var journal = new SourceJournal(path: null);
        journal.Record(copies.Select(SavedSource.From));
        // The size of a small file is a claim, with which one liar must not make the commit too large to add.
        var bytes = parts.SelectMany(part => part.Files).GroupBy(file => file.Path, file => file.Bytes)
            .Sum(sizes => sizes.Min());
        var model = own.Count > 0 ? own[0].Commit.Model : copies[0].Commit.Model;
        var (revision, _) = journal.ChooseRevision(query.Commit, all);
        return new(model, revision, journal.Licence, all.Files.Length, Math.Max(bytes, all.ProvedBytes))
        {
            Shortfall = FindShortfall(query, all),
            Listed = all.Files,
            Copies = copies,
            Held = [.. held.SelectMany(part => part.Files).DistinctBy(file => file.Path)],
            ProvedBytes = all.ProvedBytes,
        };
    }

    /// <summary>Returns null if no wanted file is missing.</summary>
    internal static CommitShortfall? FindShortfall(NameQuery query, CommitCoverage coverage)
    {
        if (coverage.MissingWanted.IsEmpty) return null;
        return new(
            [.. coverage.MissingWanted.Take(MaxMissing)], MissingFiles.Judge(query, coverage).ToName(),
            $"warning: {MissingFiles.Describe(query, coverage)}. Add it again later to search for the rest");
    }
}
