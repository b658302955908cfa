using Google.Protobuf.Collections;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Setup;

/// <summary>Shows someone who has joined a network what it preserves, before they are asked for space.</summary>
internal static class CataloguePreviewStep
{
    private const int MaxLicences = 5;

    public static async Task RunAsync(CliSession session)
    {
        var summary = await ProgressDisplay.ShowAsync(session.Terminal, report =>
        {
            report("reading the network's catalogue", 0, 0);
            return session.CallAsync(daemon => daemon.Client.SummariseCatalogueAsync(new(), daemon.Unary()));
        });
        var text = session.Terminal.CreateErrorOutput();
        text.Line();
        if (summary.Network.CharterKnown) Write(text, summary);
        else
            text.Hanging(
                "",
                "No node of this network has answered yet, so its models are not known. To see them before you " +
                "donate, answer 'none' for the space, and run `weightswarm setup` again later.");
    }

    private static void Write(TextOutput text, CatalogueSummary summary)
    {
        text.Field("Network", SetupReport.FormatNetwork(summary.Network));
        text.Field("Models", FormatModels(summary) + (summary.Complete ? "" : "; the list may be incomplete"));
        if (summary.Models == 0) return;
        text.Field("Licences", FormatLicences(summary.Licences));
        if (summary.SpaceNeededBytes > 0)
            text.Field("Needs", $"{ByteSize.Format(summary.SpaceNeededBytes)} more space for the missing copies");
        else if (summary.Complete) text.Field("Needs", "no more space now; yours is for new models and lost copies");
    }

    private static string FormatModels(CatalogueSummary summary)
    {
        if (summary.Models == 0) return "none yet";
        var examples = summary.Models > summary.Largest.Count ? "such as " : "";
        return $"{Plural.Format(summary.Models, "model")}, {ByteSize.Format(summary.Bytes)}: " +
            examples + string.Join(", ", summary.Largest);
    }

    private static string FormatLicences(RepeatedField<LicenceCount> licences)
    {
        var named = licences.Take(MaxLicences)
            .Select(one => $"{(one.Licence.Length > 0 ? one.Licence : "none stated")} ({one.Models})");
        var others = licences.Count - MaxLicences;
        return string.Join(", ", named) + (others > 0 ? $" and {others} more, which `weightswarm ls` shows" : "");
    }
}
