using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Reading;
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
    /// <inheritdoc cref="ModelLabels.GetSelection"/>
    public string Selection { get; private init; } = "";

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
        CancellationToken cancellation)
    {
        var models = DonatedDiskModelFinder.FindModels(disks, warn, cancellation);
        var labels = new ModelLabels(models.SelectMany(model => model.Entries.Take(1)));
        var reports = models.Select(model => Inspect(model, verify, report, warn, cancellation) with
        {
            Selection = model.Entries is [var entry, ..] ? labels.GetSelection(entry) : "",
        });
        return [.. reports.OrderBy(one => one.Entry is null).ThenBy(one => one.Entry?.Model, StringComparer.Ordinal)];
    }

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
        var (disks, entry) = (model.OpenDisks(content.Metainfo), content.Entry);
        var missing = verify ? FindUnreadable(disks, content, report, cancellation)
            : [.. disks.FindData(cancellation).Index().Where(piece => !piece.Item).Select(piece => piece.Index)];
        var damaged = verify ? RecoveryFolderCheck.FindDamaged(model).ToList() : [];
        foreach (var warning in disks.Warnings.Concat(damaged.Select(path => $"{path} is damaged"))) warn(warning);
        return new ModelCompletenessReport(
            id, CatalogueEntrySummary.FromEntry(entry), model.Folders, MissingFileRange.FromPieces(content, missing),
            DescribeLost([.. RecoveryFolderCheck.FindLost(model, entry, verify)]))
        {
            HasFault = damaged.Count > 0 || (missing.Count > 0 && disks.Warnings.Any()),
        };
    }

    private static List<int> FindUnreadable(
        ModelDisks disks, ModelContent content, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        List<int> missing = [];
        var (entry, done) = (content.Entry, 0L);
        var pieces = disks.ReadAsync(Enumerable.Range(0, entry.Pieces), cancellation);
        foreach (var (piece, bytes) in pieces.ToBlockingEnumerable(cancellation))
        {
            if (bytes.IsEmpty) missing.Add(piece);
            done += content.Metainfo.GetPieceBytes(piece);
            report(new RestoreProgress(RestorePhase.Verifying, done, entry.Bytes, 0, 0, entry.Model));
        }
        return missing;
    }

    private static string DescribeLost(List<RequiredFile> lost) => lost switch
    {
        [] => "",
        [var only] => $"{only.Describe()} is missing or damaged",
        _ => $"{lost[0].Describe()} and {Plural.Format(lost.Count - 1, "other file")} are missing or damaged",
    };
}
