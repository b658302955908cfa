using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints a network and its rules for <c>network</c> and <c>status</c>.</summary>
internal static class NetworkReport
{
    public static void WriteText(TextOutput text, NetworkInfo? network)
    {
        if (network is null)
        {
            text.Field("Network", "none: weightswarm network create NAME, or weightswarm network join INVITE");
            return;
        }
        if (!network.CharterKnown)
        {
            text.Field("Network", $"{network.NetworkId}; its rules have not been received yet");
            return;
        }
        text.Field("Network", $"{network.Name} ({network.NetworkId}){FormatRole(network)}");
        text.Field("Rules", $"{network.Copies} {(network.Copies == 1 ? "copy" : "copies")} of each model, "
            + (network.Domains == "subnet" ? "at most one per location" : "at most one per node")
            + (network.Approval ? ", on approved nodes only" : "")
            + (text.ShowsDetails ? $"; parts of {ByteSize.FormatCompact(network.SliceBytes)}" : "")
            + (network.MakeRoom ? "; nodes with full disks make room for new models" : "")
            + (network.MakeRoom && network.Rescue ? ", down to 2 copies for a model that has 1" : "")
            + (network.Pace == "drill" ? "; short timers for testing" : ""));
        text.Field("Models", network.Private
            ? "private: not announced outside the network"
            : "public: anyone can find and fetch them over BitTorrent");
    }

    private static string FormatRole(NetworkInfo network) =>
        network.Founder ? ", founded by this node" : network.Curator ? ", this node may add models" : "";
}
