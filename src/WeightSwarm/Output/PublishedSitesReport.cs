using WeightSwarm.Control.Replies;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints what published catalogues list.</summary>
internal static class PublishedSitesReport
{
    /// <summary>Describes each catalogue's date, and gives the pinned link of a site whose link had no key.</summary>
    public static IEnumerable<string> Describe(IEnumerable<CatalogueSite> sites)
    {
        foreach (var site in sites)
        {
            var date = DateTimeOffset.FromUnixTimeMilliseconds((long)site.UpdatedMs)
                .ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
            yield return $"The catalogue at {site.Url} is dated {date} UTC; copies and health are its claims as of " +
                "then.";
            if (!site.Pinned)
                yield return "The link pins no key, so whoever controls the site can replace the catalogue. To pin " +
                    $"its current key, use `--from {ShellQuoting.Quote(site.PinnedUrl)}`";
        }
    }

    public static void WriteList(TextOutput text, ListSitesOutput output)
    {
        var table = new Table("NAME", "?REVISION", "?ID", "?>SIZE", ">COPIES", "HEALTH", "?ORIGIN", "?SITE");
        foreach (var listed in output.Models)
            table.Add(
                listed.Model.GetLabel(), DisplayFormatter.Abbreviate(listed.Model.Revision),
                DisplayFormatter.Abbreviate(listed.Model.InfoHashV2), ByteSize.FormatCompact(listed.Model.Bytes),
                $"{listed.Copies}", listed.Health.Length > 0 ? listed.Health : "-", listed.Vanished ? "vanished" : "-",
                listed.Site.Split('#')[0]);
        if (output.Models.Count > 0) text.Table(table);
        else text.Line("No models are listed.");
    }

    public static void WriteFound(TextOutput text, ModelOnSite found)
    {
        var model = found.Model;
        text.Line(
            $"{model.GetLabel(DisplayFormatter.Abbreviate(model.Revision))}, {ByteSize.FormatCompact(model.Bytes)}: " +
            $"{Plural.Format(found.Copies, "copy", "copies")}, {found.Health}");
        foreach (var warning in model.Warnings) text.Line($"  Warning: {warning}.");
        foreach (var file in found.MatchingFiles)
            text.Line($"  contains {file.Path}, {ByteSize.FormatCompact(file.Bytes)}");
        var files = FilePatterns.FormatOptions(found.MatchingFiles.Select(file => file.Path));
        // A name and revision may belong to several entries.
        var id = DisplayFormatter.Abbreviate(model.InfoHashV2);
        text.Line($"  weightswarm restore {id} DIR{files} --from {ShellQuoting.Quote(found.Site)}");
    }
}
