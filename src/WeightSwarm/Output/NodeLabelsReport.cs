using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints a node's owner and location labels, and how many other nodes have the same ones.</summary>
internal static class NodeLabelsReport
{
    public static void Print(CliSession session, LabelsReply reply) => session.Print(
        "labels",
        json =>
        {
            json.WriteOptional("operator", reply.Operator);
            json.WriteOptional("site", reply.Site);
            json.WriteStrings("same_operator", reply.SameOperator);
            json.WriteStrings("same_site", reply.SameSite);
            json.WriteOptional("asn", reply.Asn);
            json.WriteNumber("others_in_asn", reply.OthersInAsn);
            json.WriteOptional("country", reply.Country);
            json.WriteNumber("others_in_country", reply.OthersInCountry);
            json.WriteOptional("domains", reply.Domains);
        },
        text => WriteText(text, reply));

    private static void WriteText(TextOutput text, LabelsReply reply)
    {
        text.Field("Operator", FormatLabel(reply.Operator, (uint)reply.SameOperator.Count));
        text.Field("Site", FormatLabel(reply.Site, (uint)reply.SameSite.Count));
        text.Field("ASN", FormatLabel(reply.Asn == 0 ? "" : $"AS{reply.Asn}", reply.OthersInAsn));
        text.Field("Country", FormatLabel(reply.Country, reply.OthersInCountry));
        text.Line(reply.Domains switch
        {
            "subnet" => "Copies on nodes with the same operator, site or subnet count as one.",
            "node" => "In this network each node's copy counts separately, whatever the node's labels.",
            _ => "These labels are published once this node joins a network.",
        });
        if (reply.Domains == "subnet")
            text.Line("The network tries to keep no more than half of a model's copies with any one internet " +
                "provider, and no more than two thirds in any one country.");
    }

    private static string FormatLabel(string label, uint others) => label.Length == 0 ? "-"
        : others == 0 ? label : $"{label} (shared with {Plural.Format(others, "other node")})";
}
