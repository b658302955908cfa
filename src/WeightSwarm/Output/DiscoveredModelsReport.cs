using System.Collections.Immutable;
using WeightSwarm.Node.Import.Adopt;

namespace WeightSwarm.Cli.Output;

internal static class DiscoveredModelsReport
{
    public static ExitCode Print(
        CliSession session, LocalModelSearchResult search, ImmutableArray<DiscoveredModelRow> rows)
    {
        session.Print("adopt-scan", json => Write(json, search, rows), text => Write(text, search, rows));
        return ExitCode.Ok;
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

    private static void Write(
        Utf8JsonWriter json, LocalModelSearchResult search, ImmutableArray<DiscoveredModelRow> rows)
    {
        json.WriteObjects("models", rows, Write);
        json.WriteObjects("looked_in", search.Stores, (item, searched) =>
        {
            item.WriteString("tool", searched.Store.Tool);
            item.WriteString("path", searched.Store.Path);
            item.WriteOptional("problem", searched.Problem);
        });
    }

    private static void Write(Utf8JsonWriter json, DiscoveredModelRow row)
    {
        var (model, status) = row;
        json.WriteOptional("name", model.Name);
        json.WriteOptional("revision", model.Revision);
        json.WriteOptional("licence", model.Licence);
        json.WriteString("tool", model.Store.Tool);
        json.WriteString("path", model.Path);
        json.WriteNumber("files", model.Files.Length);
        json.WriteNumber("bytes", model.Bytes);
        json.WriteBoolean("has_weights", model.HasWeights);
        json.WriteStrings("missing", model.Missing);
        json.WriteOptional("problem", model.Problem);
        json.WriteString("standing", status.Standing);
        json.WriteNumber("copies", status.Copies);
        json.WriteOptional("target_copies", status.TargetCopies);
        json.WriteOptional("catalogued_as", status.Model.Length == 0 ? "" : $"{status.Model}@{status.Revision}");
        json.WriteBoolean("is_part", status.IsPart);
        json.WriteBoolean("is_too_small", status.IsTooSmall);
        json.WriteOptional("unreadable", status.Unreadable);
        json.WriteOptional("private_reason", row.PrivateReason);
    }
}
