using System.Collections.Immutable;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

internal static class DiscoveredModelsReport
{
    public static ExitCode Print(
        CliSession session, LocalModelSearchResult search, ImmutableArray<DiscoveredModelRow> rows)
    {
        var folders = search.Stores.Select(searched =>
            new ScannedFolder { Tool = searched.Store.Tool, Path = searched.Store.Path, Problem = searched.Problem });
        var output = new AdoptScanOutput { Models = { rows.Select(ToMessage) }, LookedIn = { folders } };
        return session.Print(output, text => Write(text, search, rows));
    }

    /// <summary>Writes a table of models numbered from 1.</summary>
    public static void WriteNumbered(TextOutput text, ImmutableArray<DiscoveredModelRow> rows) =>
        text.Table(
            BuildTable(rows, (row, title) => FormattableString.Invariant($"{rows.IndexOf(row) + 1,2}  {title}")));

    private static void Write(
        TextOutput text, LocalModelSearchResult search, ImmutableArray<DiscoveredModelRow> rows)
    {
        var weights = rows.Where(row => row.Model.HasWeights).ToImmutableArray();
        if (!weights.IsEmpty)
        {
            text.Table(BuildTable(weights, (_, title) => title));
            text.Line();
        }
        var others = rows.Except(weights).Select(row => row.Title).Distinct().ToList();
        if (others.Count > 0) text.Line($"Skipped (no weights): {string.Join(", ", others)}");
        var places = string.Join(", ", search.Stores.Select(searched => searched.Store.Path));
        if (rows.IsEmpty) text.Line($"No models found; searched {places}");
        foreach (var (store, problem) in search.Stores.Where(searched => searched.Problem.Length > 0))
            text.Line($"{store.Path} cannot be read ({problem}): try again with sudo");
        foreach (var row in weights.Where(row => row.Reason.Length > 0 && !row.IsShared))
            text.Line($"{row.Title} {row.Reason}");
        foreach (var row in weights.Where(row => row.CanBeShared && (row.HasNoName || row.HasNoLicence)))
            text.Line(row.UnknownNotice);
        foreach (var row in weights.Where(row => row.CanBeShared && row.PrivateReason.Length > 0))
            text.Line(row.SkipNotice);
        foreach (var unreadable in rows.Select(row => row.Status.Unreadable).Where(why => why.Length > 0).Distinct())
            text.Line(unreadable);
        if (rows.Any(row => row.CanBeShared && row.NeedsCopy && !row.HasNoName))
            text.Line("'weightswarm adopt MODEL' shares a model in place; nothing is copied or changed");
    }

    private static Table BuildTable(
        ImmutableArray<DiscoveredModelRow> rows, Func<DiscoveredModelRow, string, string> formatTitle)
    {
        var table = new Table("MODEL", "?WHERE", ">SIZE", "NETWORK");
        foreach (var row in rows)
        {
            var isUnique = row.Model.Revision.Length == 0 || rows.Count(other => other.Title == row.Title) == 1;
            table.Add(
                formatTitle(
                    row, isUnique ? row.Title : $"{row.Title}@{DisplayFormatter.Abbreviate(row.Model.Revision)}"),
                row.Model.Store.Tool, ByteSize.FormatCompact(row.Model.Bytes), row.StatusText);
        }
        return table;
    }

    private static ScannedModel ToMessage(DiscoveredModelRow row) => new()
    {
        Name = row.Model.Name,
        Revision = row.Model.Revision,
        Licence = row.Model.Licence,
        Tool = row.Model.Store.Tool,
        Path = row.Model.Path,
        Files = row.Model.Files.Length,
        Bytes = row.Model.Bytes,
        HasWeights = row.Model.HasWeights,
        Missing = { row.Model.Missing },
        Problem = row.Model.Problem,
        Standing = row.Status.Standing,
        Copies = row.Status.Copies,
        TargetCopies = row.Status.TargetCopies,
        CataloguedAs = row.Status.Model.Length == 0 ? "" : $"{row.Status.Model}@{row.Status.Revision}",
        IsPart = row.Status.IsPart,
        IsTooSmall = row.Status.IsTooSmall,
        Unreadable = row.Status.Unreadable,
        PrivateReason = row.PrivateReason,
    };
}
