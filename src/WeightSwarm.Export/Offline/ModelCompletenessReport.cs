using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Offline;

/// <summary>The fields of an <see cref="CatalogueEntry"/> that the command line prints. All are untrusted.</summary>
public sealed record CatalogueEntrySummary(
    string Model, string Revision, string Licence, string Source, string Origin, long Bytes)
{
    internal static CatalogueEntrySummary FromEntry(CatalogueEntry entry) =>
        new(entry.Model, entry.Revision, entry.Licence, entry.Source, entry.Origin, entry.Bytes);
}

/// <summary>How much of one model is on the disks given to <c>ls --from</c>.</summary>
/// <param name="Id">The info-hash.</param>
/// <param name="Entry">The model's entry; null if no disk has a readable one.</param>
/// <param name="Folders">The model's folders on the disks.</param>
/// <param name="Missing">The ranges that no disk has; null if the metadata is unusable.</param>
/// <param name="Problem">Why the metadata is unusable, or which other files no disk has; otherwise empty.</param>
public sealed record ModelCompletenessReport(
    string Id, CatalogueEntrySummary? Entry, IReadOnlyList<string> Folders, IReadOnlyList<MissingFileRange>? Missing,
    string Problem)
{
    /// <summary>The bytes found; null if the model's manifest, .torrent or catalogue entry is unusable.</summary>
    public long? PresentBytes => Entry?.Bytes - Missing?.Sum(range => range.Bytes);

    /// <summary>Whether anything is damaged or lost, other than parts that the disks may never have held.</summary>
    public bool HasFault { get => field || Problem.Length > 0; private init; }

    /// <summary>
    /// Lists the models on one or more disks, ordered by name. With <paramref name="verify"/>, hashes everything and
    /// reports progress; otherwise any piece with allocated blocks counts as present. Read errors and damage go to
    /// <paramref name="warn"/>. Cancellation takes effect within one piece.
    /// </summary>
    /// <exception cref="CommandException">A path is wrong, or no disk has a donated folder.</exception>
    public static IReadOnlyList<ModelCompletenessReport> List(
        IReadOnlyList<string> disks, bool verify, Action<RestoreProgress> report, Action<string> warn,
        CancellationToken cancellation) =>
    [
        .. DonatedDiskModelFinder.FindModels(disks, warn, cancellation)
            .Select(model => Inspect(model, verify, report, warn, cancellation))
            .OrderBy(model => model.Entry is null).ThenBy(model => model.Entry?.Model, StringComparer.Ordinal),
    ];

    /// <summary>Whether the disks have data for every piece of a model. Reads none of it.</summary>
    public static bool IsPresent(RecoverableModel model, CancellationToken cancellation) =>
        Inspect(model, verify: false, _ => { }, _ => { }, cancellation).Missing is [];

    private static ModelCompletenessReport Inspect(
        RecoverableModel model, bool verify, Action<RestoreProgress> report, Action<string> warn,
        CancellationToken cancellation)
    {
        var (content, problem) = model.Load();
        var id = model.Id.ToString();
        if (content is null)
            return new ModelCompletenessReport(
                id, model.Entries.Select(CatalogueEntrySummary.FromEntry).FirstOrDefault(), model.Folders, null,
                problem);
        using var reader = new MultiDiskPieceReader(content.Metainfo, model);
        List<int> missing = [];
        var (entry, done) = (content.Entry, 0L);
        for (var piece = 0; piece < entry.Pieces; piece++)
        {
            cancellation.ThrowIfCancellationRequested();
            if (verify ? reader.Read(piece).IsEmpty : !reader.HasData(piece)) missing.Add(piece);
            done += content.Metainfo.GetPieceBytes(piece);
            if (verify) report(new RestoreProgress(RestorePhase.Verifying, done, entry.Bytes, 0, 0, entry.Model));
        }
        var damaged = verify ? RecoveryFolderCheck.FindDamaged(model).ToList() : [];
        foreach (var warning in reader.Warnings.Concat(damaged.Select(path => $"{path} is damaged"))) warn(warning);
        return new ModelCompletenessReport(
            id, CatalogueEntrySummary.FromEntry(entry), model.Folders, MissingFileRange.FromPieces(content, missing),
            DescribeLost([.. RecoveryFolderCheck.FindLost(model, entry, verify)]))
        {
            HasFault = damaged.Count > 0 || (missing.Count > 0 && reader.Warnings.Any()),
        };
    }

    private static string DescribeLost(List<RequiredFile> lost) => lost switch
    {
        [] => "",
        [var only] => $"{only.Describe()} is missing or damaged",
        _ => $"{lost[0].Describe()} and {Plural.Format(lost.Count - 1, "other file")} are missing or damaged",
    };
}
