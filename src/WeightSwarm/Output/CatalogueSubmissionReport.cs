using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the local models that this node has submitted, or could submit, to the catalogue.</summary>
internal static class CatalogueSubmissionReport
{
    public static void WriteTable(TextOutput text, IEnumerable<OfferInfo> models)
    {
        var table = new Table(">#", "MODEL", "?REVISION", ">SIZE", "HERE", "STATE");
        foreach (var (index, model) in models.Index())
            table.Add(
                $"{index + 1}", model.Name, DisplayFormatter.Abbreviate(model.Revision),
                ByteSize.FormatCompact(model.Bytes), model.SlicesHeld == model.Slices
                    ? "all" : $"{model.SlicesHeld} of {Plural.Format(model.Slices, "part")}",
                model.State.Replace('-', ' ') + (model.Restriction.Length > 0 ? $" (was {model.Restriction})" : ""));
        text.Table(table);
    }

    public static void WriteSummary(TextOutput text, OffersReply reply, NetworkInfo network)
    {
        var byState = reply.Models.ToLookup(model => model.State);
        if (reply.Models.Count == 0) text.Line("This node has no models to offer to the catalogue.");
        Write("catalogued", "now in the catalogue.");
        Write("offered", "offered to the catalogue. To check the status: weightswarm proposals");
        Write("refused", "refused by a curator. To ask again: weightswarm network offer MODEL");
        Write("not-offered", "not offered. To offer: weightswarm network offer MODEL, or --all");
        if (byState["not-offered"].Any(model => model.Restriction == "private"))
            text.Line("Models from a private network are offered only if you name them or use --all " +
                "--include-private.");
        if (reply.Models.Count > 0) text.Line(DescribeAudience(network));

        void Write(string state, string message)
        {
            if (byState.Contains(state))
                text.Line($"{Plural.Format((ulong)byState[state].Count(), "model")} {message}");
        }
    }

    public static string DescribeAudience(NetworkInfo network) =>
        !network.CharterKnown ? "Unless the network is private, anyone can fetch and keep what you offer."
        : network.Private ? $"Any current or future member of {network.Name} can fetch and keep what you offer."
        : $"{network.Name} is public: anyone can fetch and keep what you offer.";
}
